# A dispatch service and a label printer service on four nodes in two sites, with a file share witness elsewhere.
cluster:
  name: FAB-DISPATCH-CL
  release: 2022
  sites:
    Lyon: [FAB-LYO-APPSRV1, FAB-LYO-APPSRV2]
    Lille: [FAB-LIL-APPSRV1, FAB-LIL-APPSRV2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FAB-PAR-FILES\Witness$'}
  networks:
    Office: {role: mixed}
    Heartbeat: {role: internal}
  groups:
    Dispatch (Production):
      owner: FAB-LYO-APPSRV1
      preferred_owners: [FAB-LYO-APPSRV1, FAB-LYO-APPSRV2]
      resources:
        Dispatch Address: {type: IP Address, parameters: {Address: 10.20.4.15, Network: Office}}
        FAB-DISPATCH: {type: Network Name, depends_on: [Dispatch Address]}
        Dispatch Service:
          type: Generic Service
          depends_on: [FAB-DISPATCH]
          checkpoints: ['SOFTWARE\Fabrikam\Dispatch']
          timing: {resource_online: 12s}
    Driver's Labels:
      owner: FAB-LIL-APPSRV1
      resources:
        Label Service: {type: Generic Service, checkpoints: ['SOFTWARE\Fabrikam\Labels']}
registry:
  all:
    HKLM\SOFTWARE\Fabrikam\Dispatch:
      Port: 8443
      Database: 'Server=FAB-SQL01;Database=Dispatch'
    HKLM\SOFTWARE\Fabrikam\Dispatch\Logging:
      Folder: {type: REG_EXPAND_SZ, data: '%ProgramData%\Dispatch'}
    HKLM\SOFTWARE\Fabrikam\Labels: {}
