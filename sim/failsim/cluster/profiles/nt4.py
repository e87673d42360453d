"""`nt4`: the generation whose quorum is one shared disk, NT 4.0 to Server 2003."""

from failsim.checkpoint.obligations import MSCS
from failsim.cluster import generation
from failsim.cluster.generation import MILLISECOND, SECOND, Number, Since
from failsim.cluster.profiles.common import ALIKE
from failsim.declarations.defaults import GROUP_DEFAULTS, RESOURCE_DEFAULTS

NT4 = generation.Generation(
    name=generation.Profile.NT4,
    releases={"NT 4.0": "4.0", "2000": "5.0", "2003": "5.2", "2003 R2": "5.2"},
    release="2003",
    log_source="ClusSvc",  # KB 316772 (fact 37)
    timers={
        "heartbeat": Number(
            1200 * MILLISECOND,
            "the Windows 2000 and 2003 value (KB 892422); not documented for NT 4.0 (fact 74)",
            True,
            (Since("2000", 1200 * MILLISECOND, "KB 892422 (fact 74)"),),
        ),
        "reservation_renewal": Number(3 * SECOND, "newsgroup post by Nash, Microsoft, 2004-07-14 (fact 78)"),
        "arbitration_wait": Number(10 * SECOND, "newsgroup post by Nash, Microsoft, 2004-07-14 (fact 78)"),
        **ALIKE,
    },
    counts={
        "heartbeats_missed": Number(
            6,
            "the Windows 2000 and 2003 value (KB 892422); not documented for NT 4.0 (fact 74)",
            True,
            (Since("2000", 6, "KB 892422 (fact 74)"),),
        ),
        "quorum_log_size": Number(65_536, "KB 225081, KB 257897: 64 KB (fact 91)"),
    },
    resource=RESOURCE_DEFAULTS["nt4"],
    group=GROUP_DEFAULTS["nt4"],
    quorum={
        "dynamic": Number(0, "MSDN clusters-dynamicquorum: introduced in Windows Server 2012"),
        "dynamic_witness": Number(0, "MSDN witnessdynamicweight: introduced in Windows Server 2012 R2"),
        "tie_breaker": Number(0, "blog dizdarevic.ba 2013-10: introduced in Windows Server 2012 R2"),
    },
    obligations=MSCS,  # KB 174070 (fact 1)
    images=generation.Images.QUORUM_DISK,
    images_source="TechNet cc736599 (fact 26)",
)
