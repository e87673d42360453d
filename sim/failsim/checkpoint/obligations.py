"""Settings for when the engine saves a checkpoint.

The restore is not optional: "The server MUST restore the registry data ... prior to bringing the resource online" (CMRP
3.1.4.3.1.21, .28, .29; fact 5). Monitoring the key and saving changes is only a SHOULD there (a MAY in the preceding
sentence), and only KB 174070 (fact 1) mentions a save at offline. MSCS does both; a minimal conforming implementation
may do neither.
Assumed:  `saves_on_failure` (facts 73, 143: no document says what happens to a checkpoint when its resource fails).
"""

from __future__ import annotations

import msgspec


class Obligations(msgspec.Struct, frozen=True, kw_only=True):
    """When an engine saves a checkpoint; the defaults are what MSCS does.

    `saves_on_change`: it watches the key while the resource is online, and saves what has changed.
    `saves_on_offline`: it saves every checkpoint when the resource is brought offline.
    `saves_on_failure`: it saves every checkpoint when the resource has failed.
    """

    saves_on_change: bool = True
    saves_on_offline: bool = True
    saves_on_failure: bool = False


MSCS = Obligations()
MONITORING = Obligations(saves_on_offline=False)
"""The documented behavior of Server 2008 and later (facts 176, 178), which matches measurements (fact 150)."""
CONFORMING = Obligations(saves_on_change=False, saves_on_offline=False)
"""The least that MS-CMRP lets a server do."""
