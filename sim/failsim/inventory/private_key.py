"""The user's private key, without which a baseline's fingerprints cannot confirm a guess. The collector has its own."""

import hashlib
import os
import secrets
from pathlib import Path

from failsim.inventory.model import ClusterError

KEY_FILE = "~/.failsim/mask.key"
MIN_LENGTH = 32


def read_key(*, create: bool) -> bytes:
    """Return the key. If there is none, return a new one, and save it if `create`. Raises ClusterError."""
    file = Path(os.path.expanduser(KEY_FILE))  # `Path.home` raises an error for an account without a home folder
    try:
        if not file.exists():
            key = secrets.token_hex(32).encode("ascii")
            if not create:
                return key
            file.parent.mkdir(mode=0o700, exist_ok=True)
            with open(file, "xb", opener=lambda path, flags: os.open(path, flags, 0o600)) as stream:
                stream.write(key)
        key = file.read_bytes().strip()
    except OSError as error:
        fix = "set HOME (on Windows, USERPROFILE) to a folder that you can write to"
        raise ClusterError(f"{file}: cannot use the baseline's private key: {error.strerror}; {fix}") from None
    if len(key) < MIN_LENGTH:
        raise ClusterError(f"{file}: the private key is damaged; restore it, or delete it and use --update-baseline")
    return key


def identify_key(key: bytes) -> str:
    return hashlib.sha256(key).hexdigest()[:8].upper()
