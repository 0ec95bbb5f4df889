"""A libtorrent session with any number of torrents, for tests.

usage: libtorrent-session.py SETTINGS

SETTINGS is a JSON object for libtorrent's settings pack, with two more keys. "peer_log": true prints all messages to and
from peers. "torrent_upload_rate" limits each torrent, in bytes per second, because libtorrent ignores the limit of the
session on local networks.

Reads JSON objects from stdin, one on each line and each with an "id". Prints {"id": ..., "result": ...} for each one, or
"error" in place of "result":

{"do": "add", "torrent": FILE or "magnet": LINK, "folder": FOLDER}
{"do": "complete", "sha1": HEX}            returns whether the torrent is complete
{"do": "facts", "sha1": HEX}               returns its hashes, name and size
{"do": "peers", "sha1": HEX}               returns the connected peers
{"do": "port"}                             returns the port on which it listens
{"do": "connect", "sha1": HEX, "host": HOST, "port": PORT}

With "peer_log", prints {"wire": TEXT} for each message to or from a peer. Exits at the end of stdin.
"""

import json
import queue
import sys
import threading
import time

import libtorrent

POLL_S = 0.02
FLAGS = ("handshake", "connecting", "interesting", "choked", "remote_interested", "remote_choked", "seed", "upload_only",
         "outgoing_connection", "rc4_encrypted", "plaintext_encrypted", "supports_extensions")
SOURCES = ("tracker", "pex", "dht", "lsd", "resume_data")
# The Python bindings of libtorrent 2.0 lack this flag.
UTP_SOCKET = 1 << 17


def main(given):
    given = json.loads(given)
    category = libtorrent.alert.category_t
    mask = category.error_notification | category.status_notification | category.tracker_notification
    if given.pop("peer_log", False):
        mask |= category.peer_log_notification
    upload_rate = given.pop("torrent_upload_rate", 0)
    session = libtorrent.session({**given, "alert_mask": mask, "alert_queue_size": 100_000})
    torrents = {}
    words = queue.SimpleQueue()
    threading.Thread(target=read_words, args=(words,), daemon=True).start()
    say(event="ready")
    while True:
        # Not wait_for_alert: it can crash, see ../clients/README.md.
        time.sleep(POLL_S)
        for alert in session.pop_alerts():
            report(alert)
        while not words.empty():
            word = words.get()
            if word is None:
                return
            try:
                say(id=word["id"], result=WORDS[word["do"]](session, torrents, {**word, "uploadRate": upload_rate}))
            except Exception as error:
                say(id=word["id"], error=repr(error))


def add(session, torrents, word):
    if "torrent" in word:
        parameters = libtorrent.add_torrent_params()
        parameters.ti = libtorrent.torrent_info(word["torrent"])
    else:
        parameters = libtorrent.parse_magnet_uri(word["magnet"])
    parameters.save_path = word["folder"]
    # Start immediately, and never let libtorrent pause or resume the torrent on its own.
    parameters.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)
    handle = session.add_torrent(parameters)
    handle.set_upload_limit(word["uploadRate"])
    hashes = handle.info_hashes()
    torrents[str(hashes.v1) if hashes.has_v1() else str(hashes.v2)[:40]] = handle


def complete(_, torrents, word):
    status = torrents[word["sha1"]].status()
    # Without metadata, libtorrent considers a torrent finished, because it has no files yet.
    return status.has_metadata and status.is_seeding


def facts(_, torrents, word):
    handle = torrents[word["sha1"]]
    hashes = handle.info_hashes()
    status = handle.status()
    return {
        "v1": str(hashes.v1) if hashes.has_v1() else None,
        "v2": str(hashes.v2) if hashes.has_v2() else None,
        "name": status.name,
        "size": status.total_wanted,
    }


def peers(_, torrents, word):
    return [
        {
            "host": peer.ip[0],
            "port": peer.ip[1],
            "client": peer.client.decode(errors="replace"),
            "utp": bool(peer.flags & UTP_SOCKET),
            "flags": [flag for flag in FLAGS if peer.flags & getattr(libtorrent.peer_info, flag)],
            "sources": [source for source in SOURCES if peer.source & getattr(libtorrent.peer_info, source)],
        }
        for peer in torrents[word["sha1"]].get_peer_info()
    ]


def connect(_, torrents, word):
    torrents[word["sha1"]].connect_peer((word["host"], word["port"]))


def port(session, _torrents, _word):
    return session.listen_port()


WORDS = {"add": add, "port": port, "complete": complete, "facts": facts, "peers": peers, "connect": connect}


def report(alert):
    if isinstance(alert, libtorrent.peer_log_alert):
        say(wire=alert.message())
    elif isinstance(alert, (libtorrent.tracker_error_alert, libtorrent.listen_failed_alert, libtorrent.torrent_error_alert)):
        print(alert.message(), file=sys.stderr, flush=True)


def say(**line):
    print(json.dumps(line), flush=True)


def read_words(words):
    for line in sys.stdin:
        words.put(json.loads(line))
    words.put(None)


main(*sys.argv[1:])
