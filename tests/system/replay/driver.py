"""Shows the result of the manual's client after each message. Each line of the input is a request, and gets one line as its response."""
import base64
import json
import sys

import replay

copies = {}

for line in sys.stdin:
    request = json.loads(line)
    copy = copies.setdefault(request["reader"], json.loads(replay.EMPTY))
    if "messages" in request:
        entries = [replay.pb.ConfigEntry.FromString(base64.b64decode(each)) for each in request["messages"]]
    else:
        entries = replay.entries(copy, request["address"], request["env"])
    steps = []
    for entry in entries:
        replay.apply(copy, entry)
        steps.append({
            "sequence": entry.sequence,
            "raw": entry.SerializeToString().decode("latin-1"),
            "vclusters": dict(copy["vclusters"]),
            "values": {node: replay.values_of(copy, node) for node in request["nodes"]},
        })
    print(json.dumps(steps), flush=True)
