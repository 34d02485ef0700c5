# SPDX-License-Identifier: Apache-2.0
"""Replaces the pages of the image django for tests/e2e/observe/five_nights.sh."""

import os
import tempfile
import time

from django.db import connection
from django.http import HttpRequest, HttpResponse
from django.urls import path

MIB = 2**20
cache: list[bytes] = []


def home(_: HttpRequest) -> HttpResponse:
    until = time.process_time() + 0.02
    while time.process_time() < until:
        pass
    return HttpResponse("Notes")


def search(_: HttpRequest) -> HttpResponse:
    cache.append(b"x" * 6 * MIB)
    return HttpResponse("found")


def report(_: HttpRequest, milliseconds: int) -> HttpResponse:
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_sleep(%s)", [milliseconds / 1000])
    return HttpResponse("report")


def notes(_: HttpRequest) -> HttpResponse:
    return HttpResponse("note\n" * int(os.environ["PAGE_SIZE"]))


def export(_: HttpRequest) -> HttpResponse:
    with tempfile.TemporaryFile(dir="/media") as file:
        os.posix_fallocate(file.fileno(), 0, 300 * MIB)
    return HttpResponse("exported")


urlpatterns = [
    path("", home),
    path("search", search),
    path("reports/<int:milliseconds>", report),
    path("notes", notes),
    path("export", export),
]
