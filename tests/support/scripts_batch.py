"""Builders and data that `tests/scripts/test_batch.py` shares with other tests."""

KEY = "HKLM\\SOFTWARE\\Contoso\\T"
CLUSTER = {
    "scenario": "a batch file",
    "cluster": {
        "nodes": ["NODE1", "NODE2"],
        "groups": {"Print": {"resources": {"Spooler": {"checkpoints": ["SOFTWARE\\Contoso\\T"]}}}},
    },
    "registry": {"all": {KEY: {"Port": 80, "Name": "hello world"}}},
}
