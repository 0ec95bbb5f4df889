"""libtorrent as a seeder of many torrents, for benchmarks: libtorrent-peer.py HOME

It resumes the torrents that it saved in HOME, and prints {"event":"listening"}. At SIGUSR1, it adds the torrent files in its
current folder, whose data is in ../files, and checks them. At SIGTERM, it saves the resume data of the added torrents in HOME.
"""

import json
import os
import signal
import sys

import libtorrent

QUEUED = libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed
SIGNALS = [signal.SIGUSR1, signal.SIGTERM]
SETTINGS = {
    "listen_interfaces": "127.0.0.1:0",
    "enable_dht": False,
    "enable_lsd": False,
    "enable_natpmp": False,
    "enable_upnp": False,
    "alert_mask": 0,
    # Otherwise libtorrent refuses most requests to trackers on a loopback address.
    "ssrf_mitigation": False,
}


def main(home):
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    session = libtorrent.session(SETTINGS)
    os.makedirs(home, exist_ok=True)
    for name in os.listdir(home):
        with open(os.path.join(home, name), "rb") as file:
            add(session, libtorrent.read_resume_data(file.read()))
    session.get_torrents()
    print(json.dumps({"event": "listening"}), flush=True)
    if signal.sigwait(SIGNALS) == signal.SIGUSR1:
        add_torrent_files(session)
        signal.sigwait([signal.SIGTERM])
        save(session, home)
    # Its farewells to the tracker are not measured.
    os._exit(0)


def add(session, parameters):
    parameters.flags &= ~QUEUED
    session.async_add_torrent(parameters)


def add_torrent_files(session):
    for name in os.listdir():
        parameters = libtorrent.add_torrent_params()
        parameters.ti = libtorrent.torrent_info(name)
        parameters.save_path = os.path.abspath("../files")
        add(session, parameters)


def save(session, home):
    torrents = session.get_torrents()
    session.apply_settings({"alert_queue_size": 2 * len(torrents) + 1000})
    session.pop_alerts()
    for torrent in torrents:
        torrent.save_resume_data(libtorrent.torrent_handle.save_info_dict)
    saved = 0
    while saved < len(torrents):
        session.wait_for_alert(1000)
        for alert in session.pop_alerts():
            if isinstance(alert, libtorrent.save_resume_data_alert):
                with open(os.path.join(home, str(saved)), "wb") as file:
                    file.write(libtorrent.write_resume_data_buf(alert.params))
                saved += 1


main(sys.argv[1])
