"""visit.py HOST PORT [SESSION]: one visit, with Django's sessions in the server. Prints the session and its visits."""
import sys

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore

host, port, *key = sys.argv[1:]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://{host}:{port}"}},
                   SECRET_KEY="a secret")
session = SessionStore(*key)
session["visits"] = session.get("visits", 0) + 1
session.save()
print(session.session_key, session["visits"])
