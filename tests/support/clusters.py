"""Clusters that several test files use, as they are or with changes."""

from tests.support.builder import nodes

ONE_ROLE = (
    nodes("A", "B", profile="wsfc").role("G", preferred_owners=["A"]).checkpoint("G", "R", r"SOFTWARE\R", Port=80)
)

ORDERS_KEY = r"SOFTWARE\Contoso\Orders"
ORDERS = nodes("NODE1", "NODE2", release=2022).checkpoint("Orders", "Orders", ORDERS_KEY, Port=80)
ORDERS_EDIT = rf"Set-ItemProperty HKLM:\{ORDERS_KEY} Port 8080"

PRINT_KEY = r"SOFTWARE\Contoso\S"
PRINT = (
    nodes("NODE1", "NODE2").role("Print", preferred_owners=["NODE1"]).checkpoint("Print", "Spooler", PRINT_KEY, Port=80)
)
PRINT_EDIT = rf"Set-ItemProperty HKLM:\{PRINT_KEY} Port 1"

SPOOLER_KEY = r"HKLM\SOFTWARE\Contoso\Spooler"
SPOOLER = nodes("N1", "N2").checkpoint("Print", "Spooler", SPOOLER_KEY, Port=1)

TWO_VALUES_KEY = r"HKLM\SOFTWARE\Contoso\T"
TWO_VALUES = nodes("NODE1", "NODE2").checkpoint("Print", "Spooler", TWO_VALUES_KEY, Port=80, Name="hello world")

STRING_VALUE = nodes("N1", "N2", profile="wsfc").checkpoint("G", "R", r"SOFTWARE\Contoso", Site="Bonn")

SQL_INSTANCE = nodes("OAK1", "OAK2", sql_server={"version": 2019, "instance": "PAY", "network_name": "PAYVS"})
