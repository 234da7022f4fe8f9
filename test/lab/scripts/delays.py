#!/usr/bin/python3
"""Measures the one-way delay between network namespaces, which share one clock.

delays.py PID:ADDRESS... prints [[from, to, median ms], ...] for each ordered pair, by their positions among the arguments.
"""
import ctypes
import itertools
import json
import socket
import statistics
import struct
import sys
import time

CLONE_NEWNET = 0x40000000
SO_TIMESTAMPNS = 35
PACKETS = 7
TIMEOUT_S = 5

libc = ctypes.CDLL(None, use_errno=True)


def open_socket(place):
    pid, address = place.split(":")
    with open(f"/proc/{pid}/ns/net") as namespace:
        if libc.setns(namespace.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "setns")
    opened = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    opened.settimeout(TIMEOUT_S)
    opened.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    opened.bind((address, 0))
    return opened


def delay_ms(sender, receiver):
    """Until the kernel has the packet, however late this process wakes up."""
    sent_ns = time.time_ns()
    sender.sendto(b"probe", receiver.getsockname())
    _, [(_, _, stamp)], _, _ = receiver.recvmsg(16, 64)
    seconds, ns = struct.unpack("ll", stamp)
    return (seconds * 10**9 + ns - sent_ns) / 10**6


sockets = enumerate(map(open_socket, sys.argv[1:]))
print(json.dumps([
    [source, target, statistics.median(delay_ms(sender, receiver) for _ in range(PACKETS))]
    for (source, sender), (target, receiver) in itertools.permutations(sockets, 2)
]))
