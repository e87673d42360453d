$changes = @(
    [pscustomobject]@{ Role = 'Billing Role'; Key = 'Billing'; Name = 'Debug'; Value = 1 }
    [pscustomobject]@{ Role = 'Report Role';  Key = 'Reports'; Name = 'Rows';  Value = 10000 }
)
foreach ($c in $changes) {
    $owner = (Get-ClusterGroup $c.Role).OwnerNode.Name
    $sb = {
        param($key, $name, $value)
        Set-ItemProperty -Path "HKLM:\SOFTWARE\Ostler\$key" -Name $name -Value $value
    }
    Invoke-Command -ComputerName $owner -ScriptBlock $sb -ArgumentList $c.Key, $c.Name, $c.Value
}
