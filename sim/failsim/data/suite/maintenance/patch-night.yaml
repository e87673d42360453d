scenario: Each node is drained, restarted and resumed in turn
about: Replace the script with your own procedure.
cluster: $cluster
steps:
  - outside: ADMIN-PC    # a management computer
    script: |
      foreach ($$node in (Get-ClusterNode -Cluster $passive).Name) {
          Suspend-ClusterNode -Cluster $$node -Name $$node$drain
          Restart-Computer -ComputerName $$node -Force -Wait
          Start-Sleep -Seconds 300
          Resume-ClusterNode -Cluster $$node -Name $$node
      }
expect:
  changes: survive    # also fails if a command is rejected
  quorum: kept
  roles:
    $role: {online: true, max_failovers: 0, max_downtime: $max_downtime}
