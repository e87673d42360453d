title: Free play with votes
story: Two servers and a file share witness have one vote each. Stop them in any order, and get the service back.
preset: [{do: share-witness}]
buttons: [move, set, crash, boot, force, share-offline, share-online]
hint: Stop the witness, and pull a plug. Then force quorum on the other server.
solution: [{do: share-offline}, {do: crash, node: NODE1}, {do: force, node: NODE2}]
