"""The answer of a scripted Prometheus to a query that is true."""

from tests.adapters.kube.scripted import Reply, Request

TRUE = {"status": "success", "data": {"resultType": "scalar", "result": [0, "1"]}}


async def answer_true(_: Request, reply: Reply) -> None:
    await reply.json(TRUE)
