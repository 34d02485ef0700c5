#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# An OpenID Connect provider for tests: oidc_provider.py HOST PORT KEY [ISSUER]. One client, "dcos" with the secret "s3cret"; whoever comes is eve@example.com.
# GET /token?aud=… gives an ID token at once. GET /like?… changes later ones, and how the client authenticates. Codes need PKCE.
import base64, hashlib, json, subprocess, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlencode, urlsplit

host, port, key = sys.argv[1], int(sys.argv[2]), sys.argv[3]
issuer = sys.argv[4] if len(sys.argv) > 4 else f"http://{host}:{port}"
like = {}       # claims, where None leaves one out; "auth": the client's method for its secret; "offers": the provider's
# Also in `like`: "info", the answer of UserInfo, which refuses without it; "refusal", the parameters of a callback without a code;
# "wrong_client", the status and error for a client that does not authenticate as it should.
challenges = {}  # by code


def b64(data):
	return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def modulus():
	text = subprocess.run(["openssl", "rsa", "-in", key, "-noout", "-modulus"], capture_output=True, check=True).stdout.decode()
	return b64(bytes.fromhex(text.strip().split("=")[1]))


def id_token(**claims):
	now = int(time.time())
	claims = {"iss": issuer, "aud": "dcos", "sub": "1", "iat": now, "exp": now + 60, "email": "eve@example.com", "email_verified": True, **like, **claims}
	if claims["sub"] == "1" and claims["email"] not in (None, "eve@example.com"):
		claims["sub"] = claims["email"]
	claims = {k: v for k, v in claims.items() if v is not None}
	part = b64(json.dumps({"alg": "RS256", "kid": "k"}).encode()) + "." + b64(json.dumps(claims).encode())
	return part + "." + b64(subprocess.run(["openssl", "dgst", "-sha256", "-sign", key], input=part.encode(), capture_output=True, check=True).stdout)


class Handler(BaseHTTPRequestHandler):
	def log_message(self, *args):
		pass

	def reply(self, body, status=200, headers=()):
		data = body if isinstance(body, bytes) else json.dumps(body).encode()
		self.send_response(status)
		for name, value in headers:
			self.send_header(name, value)
		self.send_header("Content-Length", str(len(data)))
		self.end_headers()
		self.wfile.write(data)

	def do_GET(self):
		url = urlsplit(self.path)
		query = {k: v[0] for k, v in parse_qs(url.query).items()}
		if url.path == "/.well-known/openid-configuration":
			self.reply({"issuer": issuer, "authorization_endpoint": issuer + "/authorize", "token_endpoint": issuer + "/exchange", "jwks_uri": issuer + "/keys",
				    "userinfo_endpoint": issuer + "/userinfo",
				    "token_endpoint_auth_methods_supported": like.get("offers", [like.get("auth", "client_secret_post")])})
		elif url.path == "/like":
			like.clear()
			like.update({k: v if k == "auth" else json.loads(v) for k, v in query.items()})
			self.reply(like)
		elif url.path == "/keys":
			self.reply({"keys": [{"kty": "RSA", "kid": "k", "n": modulus(), "e": "AQAB"}]})
		elif url.path == "/userinfo":
			good = "info" in like and self.headers["Authorization"] == "Bearer access"
			self.reply(like["info"] if good else b"", 200 if good else 401)
		elif url.path == "/authorize":
			challenges[query["nonce"]] = (query.get("code_challenge_method"), query.get("code_challenge"))
			answer = urlencode({**like.get("refusal", {"code": query["nonce"]}), "state": query["state"]})
			self.reply(b"", 302, [("Location", f"{query['redirect_uri']}?{answer}")])
		elif url.path == "/token":
			self.reply(id_token(**{k: int(v) if k == "exp" else v for k, v in query.items()}).encode())
		else:
			self.reply(b"", 404)

	def do_POST(self):
		form = {k: v[0] for k, v in parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode()).items()}
		secrets = (form.get("client_id"), form.get("client_secret"), self.headers["Authorization"])
		wanted = (None, None, "Basic " + base64.b64encode(b"dcos:s3cret").decode()) if "auth" in like else ("dcos", "s3cret", None)
		good = secrets == wanted and form.get("grant_type") == "authorization_code"
		good = good and challenges.pop(form["code"], None) == ("S256", b64(hashlib.sha256(form.get("code_verifier", "").encode()).digest()))
		status, error = like.get("wrong_client", (401, "invalid_client"))
		self.reply({"id_token": id_token(nonce=form["code"]), "access_token": "access"} if good else {"error": error}, 200 if good else status)


ThreadingHTTPServer((host, port), Handler).serve_forever()
