"""A running libtorrent, tuned for a fast local network: libtorrent-peer.py HOST PORT

It keeps its files in the current folder. Each line of stdin is a JSON array: a method of `Peer`, and its arguments.
It prints {"event": ..., "name": ...} when it is `listening`, and when a torrent is `ready` or `done`.
"""

import json
import os
import sys
import threading

import libtorrent

PIECE_BYTES = 256 * 1024
EVENTS = {
    libtorrent.torrent_checked_alert: "ready",
    libtorrent.torrent_finished_alert: "done",
}


class Peer:
    def __init__(self, session):
        self.session = session
        self.handles = {}

    def seed(self, name, torrent):
        files = libtorrent.file_storage()
        libtorrent.add_files(files, name)
        # A hybrid torrent would have everybody hash everything twice.
        creator = libtorrent.create_torrent(files, PIECE_BYTES, libtorrent.create_torrent.v1_only)
        libtorrent.set_piece_hashes(creator, ".")
        with open(torrent, "wb") as output:
            output.write(libtorrent.bencode(creator.generate()))
        # In seed mode, it would hash each piece again.
        self.add(name, torrent, [True] * creator.num_pieces())

    def add(self, name, torrent, pieces=()):
        parameters = libtorrent.add_torrent_params()
        parameters.ti = libtorrent.torrent_info(torrent)
        parameters.save_path = "."
        parameters.have_pieces = list(pieces)
        parameters.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)
        self.handles[name] = self.session.add_torrent(parameters)

    def connect(self, name, addresses):
        for address in addresses:
            self.handles[name].connect_peer((address["host"], address["port"]))


def main(host, port):
    session = libtorrent.session(settings(host, port))
    threading.Thread(target=report, args=[session], daemon=True).start()
    peer = Peer(session)
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        getattr(peer, method)(*arguments)


def report(session):
    # Not wait_for_alert: it can crash, see test/clients/README.md.
    alerts_arrived, notify = os.pipe()
    session.set_alert_fd(notify)
    while True:
        for alert in session.pop_alerts():
            if isinstance(alert, libtorrent.listen_succeeded_alert):
                print(json.dumps({"event": "listening"}), flush=True)
            elif type(alert) in EVENTS:
                print(json.dumps({"event": EVENTS[type(alert)], "name": alert.torrent_name}), flush=True)
        os.read(alerts_arrived, 1)


def settings(host, port):
    return {
        "listen_interfaces": f"{host}:{port}",
        "alert_mask": libtorrent.alert.category_t.status_notification,
        **{f"enable_{each}": False for each in ("dht", "lsd", "natpmp", "upnp", "outgoing_utp")},
        "out_enc_policy": int(libtorrent.enc_policy.disabled),
        "unchoke_slots_limit": -1,
        # All machines connect in the same moment, and the default of 5 would make most of them try again.
        "listen_queue_size": 1000,
        "connection_speed": 1000,
        "smooth_connects": False,
        "min_reconnect_time": 1,
        "tick_interval": 100,
    }


main(*sys.argv[1:])
