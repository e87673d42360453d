scenario: An undetected change is $fate_at_offline when the resource goes offline and comes back
about: >
  The cluster does not detect a change by 'reg restore'. Up to Windows Server 2003, it saves the key once more when the
  resource goes offline, which keeps the change. failsim assumes that later releases do not.
cluster: $cluster
steps:
  - do: reg save "HKLM\$unquoted_key" backup.hiv
    on: {owner_of: $role}
  - do: Set-ItemProperty $path FailsimTest 1
    on: {owner_of: $role}
  - wait: 1min
  - do: reg restore "HKLM\$unquoted_key" backup.hiv
    on: {owner_of: $role}
    as: rollback
  - do: Stop-ClusterGroup $role
  - do: Start-ClusterGroup $role
expect:
  writes: {rollback: $fate_at_offline}
