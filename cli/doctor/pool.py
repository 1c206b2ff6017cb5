"""Check by access reviews and a dry run that the controller can publish the pool."""

from fivespot.adapters.kube.client.errors import AlreadyExists, ApiError, Forbidden, Invalid, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.cli.doctor.access import check_permissions
from fivespot.cli.doctor.rules import pool
from fivespot.cli.shared.fleets.server_time import sandbox_time
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.names import FIELD_MANAGER, POOL_CONFIG_MAP, SYSTEM_NAMESPACE
from fivespot.core.public.remarks import Level, Remark


async def check_pool(
    gateway: Gateway, subject_suffix: str = "", account: tuple[str, str] | None = None, remedy: str = ""
) -> list[Remark]:
    """Return why the cluster of `gateway` has no pool; nothing if the controller can write it.

    `remedy` is that of `check_permissions`.
    """
    if await sandbox_time(gateway) is not None:
        return []  # it refuses nothing
    subject = f"{pool.SUBJECT}{subject_suffix}"
    results = await check_permissions(gateway, pool.POOL_RIGHTS, subject, account, remedy)
    if denied := [each for each in results if each.level >= Level.WARNING]:
        return denied
    body = {"metadata": {"name": POOL_CONFIG_MAP, "namespace": SYSTEM_NAMESPACE}, "data": {"summary": ""}}
    try:
        try:
            await gateway.dry_run_patch(CONFIG_MAPS, body, FIELD_MANAGER)
        except NotFound:
            await gateway.create(CONFIG_MAPS, SYSTEM_NAMESPACE, body, dry_run=True)
    except AlreadyExists:
        pass  # the controller has just created it
    except NotFound:
        return [pool.namespace_missing(subject)]
    except ApiError as error:
        if isinstance(error, Invalid) or (isinstance(error, Forbidden) and not error.lacks_permission):
            return [pool.write_refused(subject, str(error))]
        return [could_not_check(subject, error)]
    return []
