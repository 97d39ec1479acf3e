"""Loses packets on loopback, without privileges."""
import ctypes
import socket
import struct


def drop_packets(sock, share):
    """Attaches a filter that drops this share of the packets that come to the socket."""
    code = [(0x20, 0, 0, 0xFFFFF038),  # Load a random number.
            (0x25, 0, 1, int(share * 0xFFFFFFFF)), (6, 0, 0, 0xFFFFFFFF), (6, 0, 0, 0)]
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *each) for each in code))
    sock.setsockopt(socket.SOL_SOCKET, 26,  # SO_ATTACH_FILTER
                    struct.pack("HP", len(code), ctypes.addressof(program)))
