"""Power supplies, as sysfs describes them."""

DRAINING = {"type": "Battery", "status": "Discharging"}
MAINS, UNPLUGGED, PORT = (
    {"type": kind, "online": on} for kind, on in (("Mains", "1"), ("Mains", "0"), ("USB", "2"))
)
