"""libtorrent for the benchmark `torrents`: libtorrent-client.py FOLDER

It prints {"event":"listening","apiPort":PORT}, and adds each torrent file that is posted to that port. Its files are in FOLDER.
"""

import http.server
import json
import sys

import libtorrent

SETTINGS = {
    "listen_interfaces": "10.69.0.1:0",
    "enable_dht": False,
    "enable_lsd": False,
    "enable_natpmp": False,
    "enable_upnp": False,
}
# With its defaults, libtorrent uses one tracker at a time, as BEP 27 demands. In version 2.0.8, the first setting alone does not change that.
private = libtorrent.session(SETTINGS)
public = libtorrent.session({**SETTINGS, "announce_to_all_tiers": True, "announce_to_all_trackers": True})


class Commands(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        parameters = libtorrent.add_torrent_params()
        parameters.ti = libtorrent.torrent_info(libtorrent.bdecode(self.rfile.read(int(self.headers["content-length"]))))
        parameters.save_path = sys.argv[1]
        parameters.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)
        session = private if parameters.ti.priv() else public
        session.add_torrent(parameters)
        self.send_response(201)
        self.end_headers()

    def log_message(self, *_):
        pass


server = http.server.HTTPServer(("127.0.0.1", 0), Commands)
print(json.dumps({"event": "listening", "apiPort": server.server_port}), flush=True)
server.serve_forever(poll_interval=3600)
