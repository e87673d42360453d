"""The whole cluster stops while an update of its database waits for a node that is cut off."""

import pytest

import failsim


@pytest.mark.parametrize(("command", "state"), [("cluster res R /priv A=1", "Up"), ("cluster node N3 /evict", "Down")])
def test_the_nodes_join_again_unless_they_were_evicted(command, state):
    scenario = failsim.loads(f"""
        cluster: {{profile: nt4, nodes: [N1, N2, N3], groups: {{G: {{resources: {{R: {{}}}}}}}}}}
        steps:
          - {{at: 10s, fault: stop-service, node: N3}}
          - {{at: 40s, fault: partition, node: N1, for: 20s}}
          - {{at: 41s, on: N1, do: {command}}}
          - {{at: 43s, fault: quorum-offline, for: 3s}}
          - {{at: 2min, fault: start-service, node: N3}}
          - {{at: 3min, fault: start-service, node: N2}}
          - {{at: 4min, fault: start-service, node: N1}}
    """)
    run = failsim.run(scenario)
    assert run.monitor.members == {"N1": "Up", "N2": "Up", "N3": state}
    assert run.resources["R"]["state"] == "Online"
    assert {write.fate for write in run.writes} == {"kept"}  # recovered from the quorum log
