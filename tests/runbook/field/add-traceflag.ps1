# Suppress successful-backup messages. Active after the next restart.
$flag = '-T3226'
$node = Get-ClusterGroup | Where-Object Name -like '*(WMS)' | Select-Object -ExpandProperty OwnerNode
Invoke-Command -ComputerName $node.Name -ArgumentList $flag -ScriptBlock {
    param($f)
    $root = 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server'
    $id = (Get-ItemProperty "$root\Instance Names\SQL").WMS
    $p = "$root\$id\MSSQLServer\Parameters"
    $have = @((Get-ItemProperty $p).PSObject.Properties | Where-Object { $_.Name -match '^SQLArg\d+$' })
    if ($have.Value -notcontains $f) {
        New-ItemProperty $p -Name "SQLArg$($have.Count)" -Value $f -PropertyType String | Out-Null
    }
}
Start-Sleep 5
