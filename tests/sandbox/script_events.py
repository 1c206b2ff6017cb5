"""Play the events of a simulation's script in a sandbox."""

from fivespot.cli.shared.fleets.in_cluster import MACHINES
from fivespot.core import FivespotError
from fivespot.core.names import PROVIDER_GROUP


async def play(event, gateway, actions):
    """Do what an event of a script says, as a user would. Return whether it was possible."""
    if "edit" in event:
        schedules = await gateway.resolve(PROVIDER_GROUP, "TimeBasedSpotSchedule")
        resource = schedules if "windows" in event["spec"] else MACHINES
        await gateway.merge_patch(resource, "default", event["edit"], {"spec": event["spec"]})
    elif "release" in event:
        return "is released" in await actions.release(("default", event["release"]))
    else:
        try:
            await actions.start_program(("default", event["reclaim"]))
        except FivespotError:
            return False
    return True
