"""Prints the Authorization header that botocore gives each request on standard input. Nothing is sent."""

import json
import sys

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials


def authorization(case):
    keys, scope, sent = case["keys"], case["scope"], case["request"]
    signer = SigV4Auth(Credentials(keys["id"], keys["secret"], keys["session"]), scope["service"], scope["region"])
    params = [tuple(pair) for pair in case["params"]]
    request = AWSRequest(sent["method"], sent["url"], dict(sent["headers"]), sent["body"].encode(), params)
    # The steps of add_auth, which would take the time from the clock.
    request.context["timestamp"] = case["time"]
    signer._modify_request_before_signing(request)
    text = signer.string_to_sign(request, signer.canonical_request(request))
    signer._inject_signature_to_request(request, signer.signature(text, request))
    return request.headers["Authorization"]


json.dump([authorization(case) for case in json.loads(sys.stdin.buffer.read())], sys.stdout)
