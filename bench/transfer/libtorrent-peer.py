"""libtorrent as a peer with one torrent, for benchmarks: libtorrent-peer.py seed|leech HOST PORT TORRENT FOLDER

It uses only TCP. All other settings keep libtorrent's defaults. Prints {"event":"ready"} when it can upload,
and {"event":"done"} when the download is complete.
"""

import json
import os
import sys

import libtorrent


def main(mode, host, port, torrent, folder):
    session = libtorrent.session(settings(host, port))
    # libtorrent writes a byte to this pipe when alerts arrive. Not wait_for_alert: it can crash, see test/clients/README.md.
    alerts_arrived, notify = os.pipe()
    session.set_alert_fd(notify)
    parameters = libtorrent.add_torrent_params()
    parameters.ti = libtorrent.torrent_info(torrent)
    parameters.save_path = folder
    # Start the torrent immediately, and do not let libtorrent pause it.
    parameters.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)
    if mode == "seed":
        parameters.flags |= libtorrent.torrent_flags.seed_mode
    session.add_torrent(parameters)
    if mode == "seed":
        say("ready")
    while True:
        for alert in session.pop_alerts():
            if mode == "leech" and isinstance(alert, libtorrent.torrent_finished_alert):
                say("done")
        os.read(alerts_arrived, 1)


def settings(host, port):
    return {
        "listen_interfaces": f"{host}:{port}",
        "alert_mask": libtorrent.alert.category_t.status_notification,
        "enable_dht": False,
        "enable_lsd": False,
        "enable_natpmp": False,
        "enable_upnp": False,
        "enable_incoming_utp": False,
        "enable_outgoing_utp": False,
        # Otherwise libtorrent allows only the path /announce for trackers on a loopback address, to prevent forged requests.
        "ssrf_mitigation": False,
    }


def say(event):
    print(json.dumps({"event": event}), flush=True)


main(*sys.argv[1:])
