"""A BitTorrent client for tests: libtorrent with one torrent. It can find peers only through the tracker.

usage: libtorrent-client.py HOST PORT TORRENT FOLDER

Listens at HOST:PORT. FOLDER contains the content, or receives it.

Prints JSON objects, one on each line: {"event": "complete"}, {"event": "status", "uploaded": N, "done": N, "announcing": BOOL} and
{"event": "scraped", "seeders": N, "leechers": N, "completed": N}.

Reads commands from stdin, one on each line: "announce" forces another announce, "postpone" cancels one that is due,
"scrape" scrapes, "pause" stops the torrent and tells the tracker, "resume" starts it again, "listen HOST PORT" moves the
client, "status" prints its status. Exits at "end" and at the end of stdin.
"""

import json
import queue
import sys
import threading
import time

import libtorrent

POLL_S = 0.02
HOUR_S = 3600
ALL_TRACKERS = -1
FAILURES = (libtorrent.tracker_error_alert, libtorrent.scrape_failed_alert, libtorrent.listen_failed_alert)


def main(host, port, torrent, folder):
    session = libtorrent.session(settings(host, port))
    parameters = libtorrent.add_torrent_params()
    parameters.ti = libtorrent.torrent_info(torrent)
    parameters.save_path = folder
    # Start immediately, and never let libtorrent pause or resume the torrent on its own.
    parameters.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)
    handle = session.add_torrent(parameters)

    words = queue.SimpleQueue()
    threading.Thread(target=read_words, args=(words,), daemon=True).start()
    while True:
        # Not wait_for_alert: it can crash, see README.md.
        time.sleep(POLL_S)
        for alert in session.pop_alerts():
            report(alert, handle)
        while not words.empty():
            word, *arguments = words.get().split()
            if word == "announce":
                handle.force_reannounce(0, ALL_TRACKERS, libtorrent.reannounce_flags_t.ignore_min_interval)
            elif word == "postpone":
                handle.force_reannounce(HOUR_S, ALL_TRACKERS, libtorrent.reannounce_flags_t.ignore_min_interval)
            elif word == "scrape":
                handle.scrape_tracker()
            elif word == "status":
                say_status(handle)
            elif word == "pause":
                handle.pause()
            elif word == "resume":
                handle.resume()
            elif word == "listen":
                session.apply_settings(settings(*arguments))
            elif word == "end":
                return


def settings(host, port):
    brackets = f"[{host}]" if ":" in host else host
    return {
        "listen_interfaces": f"{brackets}:{port}",
        "alert_mask": libtorrent.alert.category_t.tracker_notification
        | libtorrent.alert.category_t.status_notification
        | libtorrent.alert.category_t.error_notification,
        "enable_dht": False,
        "enable_lsd": False,
        "enable_natpmp": False,
        "enable_upnp": False,
        "enable_incoming_utp": False,
        "enable_outgoing_utp": False,
        # Otherwise libtorrent sends only /announce requests to loopback addresses, as a protection against malicious web pages.
        "ssrf_mitigation": False,
    }


def report(alert, handle):
    if isinstance(alert, libtorrent.torrent_finished_alert):
        say("complete")
    elif isinstance(alert, libtorrent.scrape_reply_alert):
        # The alert lacks the number of completed downloads. libtorrent stores it only with the tracker.
        (endpoint,) = handle.trackers()[0]["endpoints"]
        completed = endpoint["info_hashes"][0]["scrape_downloaded"]
        say("scraped", seeders=alert.complete, leechers=alert.incomplete, completed=completed)
    elif isinstance(alert, FAILURES):
        print(alert.message(), file=sys.stderr, flush=True)


def say_status(handle):
    status = handle.status()
    announces = [each for endpoint in handle.trackers()[0]["endpoints"] for each in endpoint["info_hashes"]]
    announcing = any(each["updating"] for each in announces)
    done = status.num_pieces * handle.torrent_file().piece_length()
    say("status", uploaded=status.total_payload_upload, done=min(done, status.total_done), announcing=announcing)


def say(event, **details):
    print(json.dumps({"event": event, **details}), flush=True)


def read_words(words):
    for line in sys.stdin:
        words.put(line.strip())
    words.put("end")


main(*sys.argv[1:])
