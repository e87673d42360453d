"""Settings for when the engine saves a checkpoint.

The cluster's protocol specification, MS-CMRP, makes the restore mandatory: "The server MUST restore the registry data
... prior to bringing the resource online" (3.1.4.3.1.21, .28, .29; fact 5). Monitoring the key and saving changes is
only a SHOULD there (a MAY in the preceding sentence), and only KB 174070 (fact 1) mentions a save at offline.
Microsoft Cluster Server (MSCS) does both; a minimal conforming implementation may do neither.

Assumed:  `saves_on_failure` (facts 73, 143) and the three settings after it (facts 144, 148, 150).
"""

import msgspec

from failsim.json_types import Frozen


class Obligations(Frozen, kw_only=True):
    """When an engine saves a checkpoint. The defaults are what MSCS does."""

    # Watch the key while the resource is online, and save it when it changes.
    saves_on_change: bool = True
    # Save every checkpoint when the resource is taken offline.
    saves_on_offline: bool = True
    # Save every checkpoint when the resource has failed.
    saves_on_failure: bool = False
    # If false, monitoring ends and saves are abandoned as soon as the resource starts to go offline.
    offline_waits_for_saves: bool = True
    # If false, a checkpoint that is added to an offline resource is read on the node that runs the command.
    first_checkpoint_from_owner: bool = True
    # If false, a node monitors a deleted key again only after the checkpoint is added again or its service restarts.
    resumes_monitoring: bool = True

    def for_history(self) -> dict[str, bool]:
        """Return the settings for the `begin` event, which lists `FINE_POINTS` only if they are false."""
        settings = msgspec.structs.asdict(self)
        return {name: value for name, value in settings.items() if name not in FINE_POINTS or not value}


FINE_POINTS = ("offline_waits_for_saves", "first_checkpoint_from_owner", "resumes_monitoring")
MSCS = Obligations()
MONITORING = Obligations(saves_on_offline=False)
"""The documented behavior of Server 2008 and later (facts 176, 178), which matches measurements (fact 150)."""
CONFORMING = Obligations(saves_on_change=False, saves_on_offline=False)
"""The least that MS-CMRP lets a server do."""
