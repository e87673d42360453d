"""A simulated service that counts jobs in the registry, and writes its cached port back when it stops."""

import failsim
from failsim import winreg
from tests.support.clusters import ORDERS

SUBKEY = r"SOFTWARE\Contoso\Orders"
KEY = rf"HKLM\{SUBKEY}"
CLUSTER = ORDERS.cluster(quorum={"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}).key(KEY, Jobs=0)
MOVE = "Move-ClusterGroup Orders -Node NODE2"


def read(name):
    with winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY) as key:
        return winreg.QueryValueEx(key, name)[0]


def write(name, number):
    with winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY, 0, winreg.KEY_SET_VALUE) as key:
        winreg.SetValueEx(key, name, 0, winreg.REG_DWORD, number)


def service(stop_time=None, fails_at=None):
    def application(process):
        port = read("Port")
        try:
            while True:
                yield process.sleep("10s")
                write("Jobs", read("Jobs") + 1)
                assert read("Jobs") != fails_at, "too many jobs"
        except failsim.Stopping:
            if stop_time:
                yield process.sleep(stop_time)
            write("Port", port)

    return application


def simulate(application, seed=None):
    return failsim.Simulation(CLUSTER, seed, applications={"Orders": application})


def edit(sim, name, number):
    with sim.on(sim.role("Orders").owner, label="edit"):
        write(name, number)
