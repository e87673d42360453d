"""Made-up secrets in the places where programs store them, and ordinary settings that the collector must not mask."""

from __future__ import annotations

import base64
import hashlib
from dataclasses import dataclass

from failsim.registry import Value

APP = r"SOFTWARE\Contoso\Print"
SERVICE = r"SYSTEM\ControlSet001\Services\Spooler"
VAULT = r"SOFTWARE\Policies\Fabrikam\Passwords"
"""A checkpointed key, so the collector starts to read at it."""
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


def _random(seed: str) -> bytes:
    return hashlib.sha256(seed.encode()).digest()


def _token(seed: str) -> str:
    return base64.b64encode(_random(seed)).decode()


SECRETS = [
    Planted(VAULT, "sa"),
    Planted(rf"{APP}\Credentials\Sql", "reporting"),
    Planted(rf"{APP}\ApiKeys", "billing"),
    Planted(APP, "Password"),
    Planted(APP, "DB_PW"),
    Planted(APP, "SharedKey"),
    Planted(APP, "PrimaryKey"),
    Planted(APP, "Passcode"),
    Planted(APP, "Kennwort"),
    Planted(APP, "MotDePasse"),
    Planted(APP, "Пароль"),
    Planted(APP, "CREDENTIAL"),
    Planted(APP, "APIKEY"),
    Planted(APP, "SMTPPASS"),
    Planted(APP, "SnmpCommunity"),
    Planted(APP, "UnlockPin", form="dword", given="73914682"),
    Planted(APP, "Blob8", "Server=db;Uid=app;Pwd=$", "utf-8"),
    Planted(APP, "Blob16", "Server=db;User ID=app;Password=$", "utf-16-le"),
    Planted(APP, "BlobBigEndian", "\x01Host=db;Password=$", "utf-16-be"),
    Planted(APP, "Material", form="bytes", given=_random("aes").hex()),
    Planted(SERVICE, "ImagePath", r'"%ProgramFiles%\Contoso\agent.exe" -S db -P $', "expand"),
    Planted(SERVICE, "FailureCommand", r"C:\Tools\mysql.exe -h db -p$"),
    Planted(SERVICE, "Environment", "MODE=live\nDB_PASS=$", "multi"),
    Planted(APP, "Arguments", "--listen\n--client-secret\n$", "multi"),
    Planted(APP, "Upload", "https://store.example/logs?sv=2022-11-02&sp=rw&sig=$"),
    Planted(APP, "Oracle", "scott/$@orcl.example:1521/crm"),
    Planted(APP, "Broker", "amqp://app:$@queue.example/"),
    Planted(APP, "Probe", "curl.exe -u monitor:$ https://app.example/"),
    Planted(APP, "Mount", r"net use \\files\share $ /user:CONTOSO\backup"),
    Planted(APP, "Json", '{"db": {"host": "db", "pw": "$"}}'),
    Planted(APP, "Xml", '<add key="SmtpPassword" value="$" />'),
    Planted(APP, "Header", "Authorization: Basic $"),
    Planted(APP, "Pem", "-----BEGIN PRIVATE KEY-----\n$\n-----END PRIVATE KEY-----"),
    Planted(APP, "Encoded", "Server=db;Uid=app;Pwd=$", "base64"),
    Planted(APP, "Storage", given=_token("storage")),
    Planted(rf"{APP}\Recent", "ftp://app:$@files.example/", "1", "dword"),
    Planted(PARAMETER, "PrimaryKey"),
    Planted(PARAMETER, "ScriptOptions", "/server:db /P:$"),
    Planted(PARAMETER, "Endpoints", "https://a.example/\nhttps://b.example/?sig=$", "multi"),
    Planted(ERROR, "parameters", "Cannot open 'Server=db;Uid=app;Pwd=$'."),
]
"""Written before the masking rules."""

LATER = [
    Planted(APP, "SAPWD"),
    Planted(APP, "SecondaryKey2"),
    Planted(APP, "Wachtwoord"),
    Planted(APP, "DBPassFallback"),
    Planted(APP, "RecoveryCode"),
    Planted(rf"{APP}\Logon Data\Accounts", "backup"),
    Planted(APP, "Jdbc", "jdbc:oracle:thin:app/$@//db.example:1521/crm"),
    Planted(APP, "Redis", "cache.example:6380,password=$,ssl=True", "utf-32-le"),
    Planted(APP, "Bus", "Endpoint=sb://bus.example/;SharedAccessKeyName=root;SharedAccessKey=$", "expand"),
    Planted(APP, "Notify", "https://hooks.example/services/T024/B017/$", given="x7Kq2mVd9RtLw4Zc8HbN3fYp"),
    Planted(APP, "Export", r"bcp crm.dbo.t out D:\t.dat -Sdb -Uapp -P$"),
    Planted(APP, "Archive", r'"C:\Program Files\7-Zip\7z.exe" a -p"$" D:\b.7z'),
    Planted(APP, "Task", r"schtasks /create /tn Sync /ru CONTOSO\svc /rp $"),
    Planted(APP, "Script", "$$c = ConvertTo-SecureString 'qzvxkwjdhf' -AsPlainText -Force", given="qzvxkwjdhf"),
    Planted(APP, "Sql", "CREATE USER app IDENTIFIED BY $"),
    Planted(APP, "Yaml", "db:\n  host: db\n  pass: $"),
    Planted(PARAMETER, "SASToken", "sv=2022&sig=$"),
    Planted(ERROR, "logon", "The value $ is not valid for the property Passphrase."),
]
UNRECOGNIZED = [
    Planted(APP, "Directory", "ldapsearch -D cn=admin -w $"),
    Planted(APP, "Tenant", given="3f2b8c1e-7a4d-4e9b-b6c2-91d05e8a7f34"),
]
"""These two and `LATER` were written after the rules. Only `-MaskAll` masks these two."""

ABBREVIATED = [
    *(
        Planted(APP, name)
        for names in (
            "Psw PSW psw2 DbPsw DBPSW sapsw PswOld db_psw_old Pswd Pswrd Psword Psswd Pssw Pwd Pwrd PWord Passwd",
            "Paswd Pasword Pass Pw AdminPw Pws PWHASH PPhrase Secret ClientScrt AppSecr Token ApiTkn APITKN AccessTok",
            "Jwt apikey Api-Key ApiK PrivKey Credential Cred DBCREDS PINCODE NtHash ConnStr ConStr CnnString",
        )
        for name in names.split()
    ),
    Planted(rf"{APP}\Psw", "sa"),
    Planted(rf"{APP}\Pass", "backup"),
    Planted(APP, "Odbc", "DSN=crm;PSW=$"),
    Planted(APP, "Ado", "Server=db; Pswrd = $;"),
    Planted(APP, "Options", "agent.exe --psw $"),
    Planted(APP, "Settings", '{"dbPsw": "$"}'),
    Planted(PARAMETER, "SvcPsw"),
]

COMMAND_LINES = [
    Planted(SERVICE, "ImagePath", r"C:\Program Files\Relay\relay.exe DB01 sa $", "expand"),
    Planted(SERVICE, "FailureCommand", "notify DB01 $"),
    Planted(rf"{SERVICE}\Parameters", "AppParameters", "DB01 sa $", "expand"),
    Planted(rf"{SERVICE}\Other", "ImagePath", r"%SystemRoot%\svchost.exe -k relay $", "expand"),
    Planted(APP, "OnStart", r'"%ProgramFiles(x86)%\Relay\relay.exe" -k $'),
    Planted(APP, "OnStop", r"\\files\tools\stop.cmd $ next.cmd"),
    Planted(APP, "OnError", "cmd /c notify $"),
    Planted(APP, "Jobs", "first.exe\nsecond.exe $", "multi"),
    Planted(APP, "Stored", "relay.exe sa $", "utf-16-le"),
    Planted(rf"{SERVICE}\Joined", "ImagePath", r"C:\App\svc.exe -w$", given="Winter2026"),
    Planted(APP, "Drive", r"net use Z: \\fs\x $"),
    Planted(APP, "Report", "sqlplus scott/$"),
    Planted(APP, "Sync", r"python C:\py\sync.py admin $"),
    Planted(APP, "Nightly", r"C:\Java\bin\java -jar sync.jar admin $"),
    Planted(PARAMETER, "Launch", "relay.exe sa $"),
]
"""Passwords that are arguments without a label."""

ORDINARY = [
    Planted(rf"{SERVICE}\Agent", "ImagePath", r'"C:\Program Files\MSSQL\Binn\SQLAGENT.EXE" -i CRM_2', "expand"),
    Planted(rf"{SERVICE}\Plain", "ImagePath", r"C:\Program Files\Relay\relay.exe /service %TEMP%\a.log", "expand"),
    Planted(APP, "Worker", r"python C:\py\sync.py --utf8 -T3226"),
    Planted(APP, "Product", "Java Runtime Environment"),
    Planted(APP, "Allowed", "first.exe\nsecond.exe", "multi"),
    Planted(APP, "Spool", "%SystemRoot%\\spool\\", "expand"),
    *(
        Planted(APP, name, "plain")
        for names in (
            "BypassProxy Passthrough Compass HttpsWorker HTTPSWORKERS AppsWindow Ipswitch StopWords HelpWord PwshHost",
            "TimeoutSec Tokyo CreditLimit Constraint IconString FontHash PsWindow",
        )
        for name in names.split()
    ),
    Planted(SERVICE, "PassThrough", "1", "dword"),
    Planted(APP, "PasswordExpiryDays", "90", "dword"),
    Planted(APP, "PswMinLength", "12"),
    Planted(r"SOFTWARE\Contoso\Ipswitch\Bypass", "Mode", "active"),
    Planted(APP, "TcpPort", "1433"),
    Planted(APP, "SQLArg0", r"-dS:\MSSQL15.CRM\MSSQL\DATA\master.mdf"),
    Planted(APP, "SQLArg3", "-T3226"),
    Planted(APP, "StartupParameters", r"-T1222 -g512 -eS:\Log\ERRORLOG"),
    Planted(APP, "BackupDirectory", r"\\files\backup\SQL Server"),
    Planted(APP, "PipeName", r"\\.\pipe\MSSQL$$CRM\sql\query"),
    Planted(APP, "Scanner", r'"C:\Program Files\Contoso Security Client\scan.exe" -Port 8080 -Path D:\In'),
    Planted(APP, "Listener", r"C:\App\server.exe -p 8080"),
    Planted(APP, "KeyFile", r"C:\Keys\server.pem"),
    Planted(APP, "RegistryKey", r"SOFTWARE\Contoso\Print"),
    Planted(APP, "KeepAlive", "30000", "dword"),
    Planted(APP, "KeyboardLayout", "00000409"),
    Planted(APP, "MinPasswordLength", "14", "dword"),
    Planted(APP, "TokenTimeout", "3600"),
    Planted(APP, "PassiveMode", "yes"),
    Planted(APP, "ProxyBypass", "*.contoso.example"),
    Planted(APP, "Mapping", "spinner"),
    Planted(APP, "Operator", "mailto:dba@contoso.example"),
    Planted(APP, "Website", "https://app.example:8443/api/v2/status?design=flat"),
    Planted(APP, "Server", "tcp:db.example,1433"),
    Planted(APP, "Class", "{6B29FC40-CA47-1067-B31D-00DD010662DA}"),
    Planted(APP, "Version", "15.0.4430.1"),
    Planted(APP, "Addresses", "10.1.0.50\nfe80::1", "multi"),
    Planted(APP, "Banner", "Welcome to the print service", "utf-16-le"),
    Planted(SERVICE, "ObjectName", r"CONTOSO\svc-sql"),
    Planted(SERVICE, "FailureActions", "80510100000000000000000003000000140000000100000060ea0000", "bytes"),
    Planted(rf"{SERVICE}\Host", "ImagePath", r"%SystemRoot%\system32\svchost.exe -k netsvcs -p -s Spooler", "expand"),
    Planted(rf"{SERVICE}\Sql", "ImagePath", r'"C:\Program Files\MSSQL15.CRM\MSSQL\Binn\sqlservr.exe" -sCRM', "expand"),
    Planted(r"SOFTWARE\Contoso\Password Manager", "Port", "8443", "dword"),
    Planted(r"SOFTWARE\Contoso\Password Manager", "InstallDir", r"C:\Program Files\Password Manager\bin"),
    Planted(PARAMETER, "Address", "10.1.0.10"),
]
