title: Free play
story: Use the buttons or the command line. Try to lose an edit in a new way, or test your own procedure.
buttons: [offline, online, move, set, crash, boot, remove-checkpoint, add-checkpoint, command, pause, step, resume]
hint: Pause time, change the value, and pull the plug. Or type Get-ClusterResource.
