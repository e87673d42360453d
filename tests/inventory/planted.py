"""Made-up secrets in the places and forms in which programs store them."""

from __future__ import annotations

import base64
import hashlib
from dataclasses import dataclass

from failsim.registry import Value

APP = r"SOFTWARE\Contoso\Print"
SERVICE = r"SYSTEM\ControlSet001\Services\Spooler"
VAULT = r"SOFTWARE\Policies\Fabrikam\Passwords"
"""A checkpointed key, so the collector starts to read at it."""
ENGINE = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.CRM\MSSQLServer"
PARAMETER, ERROR = "resource parameter", "error text"


@dataclass(frozen=True)
class Planted:
    """`where`: a key, `PARAMETER` or `ERROR`. In `where`, `name` and `text`, `$` stands for the secret
    (`$$`: a dollar sign, in text without that placeholder).

    `form` is a registry type, or the encoding of text in a REG_BINARY. By default the secret is a lower-case word, so
    only its surroundings can give it away.
    """

    where: str
    name: str
    text: str = "$"
    form: str = "sz"
    given: str = ""

    @property
    def secret(self) -> str:
        digest = hashlib.sha256(f"{self.where}{self.name}{self.text}".encode()).digest()
        return self.given or "".join("bcdfghjklmnqrtvwxz"[byte % 18] for byte in digest[:10])

    def filled(self, text: str) -> str:
        return text.replace("$", self.secret) if "$$" not in text else text.replace("$$", "$")

    @property
    def value(self) -> Value:
        text = self.filled(self.text)
        match self.form:
            case "sz":
                return Value.sz(text)
            case "expand":
                return Value.expand_sz(text)
            case "multi":
                return Value.multi_sz(text.split("\n"))
            case "dword":
                return Value.dword(int(text))
            case "base64":
                return Value.sz(base64.b64encode(text.encode()).decode())
            case "bytes":
                return Value.binary(bytes.fromhex(text))
        return Value.binary(text.encode(self.form))


SECRETS = [
    Planted(VAULT, "sa"),
    Planted(APP, ""),
    Planted(APP, "Password"),
    Planted(APP, "SmtpLogin"),
    Planted(APP, "Пароль"),
    Planted(APP, "Port", given="73914682"),
    Planted(APP, "Target", "sql1,1433,sa,$"),
    Planted(APP, "Lines", "first\r\n$"),
    Planted(APP, "Own", "https://NODE1/hook/$"),
    Planted(APP, "Hosts", "db.example\n$", "multi"),
    Planted(APP, "Blob8", "Server=db;Uid=app;Pwd=$", "utf-8"),
    Planted(APP, "Blob16", "$", "utf-16-le"),
    Planted(APP, "BlobBigEndian", "\x01$", "utf-16-be"),
    Planted(APP, "Material", form="bytes", given=hashlib.sha256(b"aes").hexdigest()),
    Planted(APP, "Encoded", form="base64"),
    Planted(SERVICE, "ImagePath", r"%ProgramFiles%\relay.exe -w$", "expand"),
    # These names are interpreted only in other keys.
    *(Planted(APP, name) for name in ("TcpPort", "SQLArg0", "Certificate", "Active", "Domain", "Address")),
    Planted(PARAMETER, "StartupParameters", "-P $"),
    Planted(PARAMETER, "Note"),
    Planted(PARAMETER, "Peers", "one\n$", "multi"),
    Planted(ERROR, "labeled", "Logon with Pwd=$ failed."),
]

READABLE = [
    Planted(APP, "KeepAlive", "30000", "dword"),
    Planted(APP, "Unused", ""),
    Planted(rf"{ENGINE}\Parameters", "SQLArg3", "-T3226"),
    Planted(rf"{ENGINE}\SuperSocketNetLib\Tcp\IPAll", "TCPPORT", "1433"),
    Planted(rf"{ENGINE}\SuperSocketNetLib", "AcceptedSPNs", "a\nb", "multi"),
    Planted(PARAMETER, "Address", "10.1.0.10"),
]
