"""The test files and tables that `init --suite` wrote in earlier releases."""

from zlib import crc32

from failsim.declarations.settings import SETTINGS

_OUTDATED = (
    *(0x953A5B67, 0x835221B5, 0x34B7D285, 0x1333C8D6, 0x59CACE9A, 0x5803D881, 0x0DBF1D1D, 0x78EA843D),
    *(0xAEBDFFF6, 0x533BC3B8, 0x5B63698A, 0x31619743, 0x61F5F7C2, 0x7627097C, 0xCB2BA53F, 0x031CB37E),
)
"""The checksums of the name and text of each generated test whose steps or limits have changed since."""

ALWAYS_RECORDED = SETTINGS.keys() - {
    "WitnessRestartInterval",
    "AutomaticCriticalErrorAction",
    "AutomaticCriticalErrorActionTimeout",
}
"""The settings for which even 0.8.0 wrote a row, if the file stated them as properties."""

NO_DOMAIN = "none"
"""0.8.0 wrote this for a witness in no site, and without fault domains, it did so wherever the witness was."""


def is_outdated(name: str, test: bytes) -> bool:
    """Return whether this is an unedited test file that has a newer version."""
    return crc32(name.encode() + test) in _OUTDATED


def limits_totals(test: bytes) -> bool:
    """Return whether an outdated test limits the total downtime instead of each outage, as in 0.8.0."""
    return b"<outage-limit>" not in test
