"""The user's private key, without which a baseline's fingerprints cannot confirm a guess. The collector has its own."""

import hashlib
import os
import secrets
from pathlib import Path

from failsim.inventory.model import ClusterError

MIN_LENGTH = 32


def get_key_file() -> Path:
    return Path.home() / ".failsim" / "mask.key"


def read_key(*, create: bool) -> bytes:
    """Return the key. If there is none, return a new one, and save it if `create`. Raises ClusterError."""
    file = get_key_file()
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
        raise ClusterError(f"{file}: cannot use the baseline's private key: {error.strerror}") from None
    if len(key) < MIN_LENGTH:
        raise ClusterError(f"{file}: the private key is damaged; restore it, or delete it and use --update-baseline")
    return key


def identify_key(key: bytes) -> str:
    return hashlib.sha256(key).hexdigest()[:8].upper()
