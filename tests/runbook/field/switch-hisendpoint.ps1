<#
.SYNOPSIS
    Points LabLink at the new hospital information system.
#>
[CmdletBinding(SupportsShouldProcess)]
param(
    [ValidateNotNullOrEmpty()][string]$HisHost = 'his02.example',
    [ValidateRange(1024, 65535)][int]$Port = 6661
)
$hl7 = Join-Path 'HKLM:\SOFTWARE\Corvane\LabLink' 'HL7'
if ($PSCmdlet.ShouldProcess('LabLink', "Switch to ${HisHost}:$Port")) {
    try {
        $null = Stop-ClusterResource -Name 'LabLink Engine' -Wait 120
        Set-ItemProperty -LiteralPath $hl7 -Name RemoteHost -Value $HisHost
        Set-ItemProperty -LiteralPath $hl7 -Name Port -Value $Port
    }
    catch { Write-Warning "Cutover failed: $($_.Exception.Message)" }
    finally { $null = Start-ClusterResource -Name 'LabLink Engine' -Wait 120 }
}
