/**
 * The server that peers connect to in order to send. A connection counts only after three checks: its certificate is
 * the cluster's, the certificate names the node that the hello says, and that node is allowed to connect. There is one
 * connection per member: a newer one ends the older. A connection for a snapshot is passed on after the hello and does
 * not count.
 */
import type { Socket } from 'node:net';
import type tls from 'node:tls';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { isLaterGeneration } from '../../shared/contract/cluster/generation.ts';
import type { MemberCallFrame } from '../../shared/contract/calls/member-call.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { createTlsServer } from '../net/current-tls.ts';
import { listenOn } from '../net/listen.ts';
import { PendingConnectionLimiter } from '../net/pending-connections.ts';
import { certificateRefusedFrame } from './certificate-refusal.ts';
import { decodePeerFrame, type StateDigestFrame, encodePeerFrame, type PeerFrame, type HelloFrame } from './codec.ts';
import { FrameSplitter } from './frame-splitter.ts';
import { type PeerTls, peerNodeIds } from './identity.ts';
import { helloMismatch } from './outbound-link.ts';
import type { PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import { BACKUPS_ALPN_PROTOCOL, negotiatedRelease, releaseAlpnOptions } from './release.ts';

/** Timeout for handshake and hello together. */
const HELLO_TIMEOUT_MS = 4000;
/** Connections that have not sent a valid hello. A cluster has a handful of members. */
const MAX_NEWCOMERS = 64;
/** A peer pings twice a second; without that its connection is dead, whatever the kernel says. */
const SILENCE_MS = 3000;
const LAST_CHANCE_MS = 500;
/**
 * After a shorter silence the connection continues, with the bytes that waited in the kernels while packets were
 * dropped or a process was stalled. The sender cannot take those back, not even by closing its socket.
 */
const INTERRUPTION_MS = 1000;
/** How long those bytes may take to arrive. */
const BACKLOG_MS = 500;
const MAX_UNREAD_BYTES = 64 * 1024;
/** Minimum time between pongs. It is shorter than the pings' interval, but pings also accompany messages. */
const PONG_AGAIN_MS = 400;
/**
 * A pong waits this long for the peer's next heartbeat, which wakes both nodes anyway. An immediate pong would delay
 * the write whose messages follow the ping.
 */
const PONG_DELAY_MS = 120;
const TLS_RECORD_BYTES = 16 * 1024;
const PONG = encodePeerFrame({ kind: 'pong' });

interface Arrival {
  readonly bytes: number;
  /** The connection was interrupted just now, so the message may have been sent long ago. */
  readonly isLate: boolean;
}

export interface InboundPeerServerOptions {
  readonly hello: HelloFrame;
  /** Called when an authenticated node has sent this hello, before the hello is validated. */
  readonly onHello?: (hello: HelloFrame) => void;
  /** Whether nodes of earlier generations are ordered to stop. Default: true. */
  readonly hasServed?: (() => boolean) | undefined;
  /** The sender of this hello, or a string with the reason to refuse it. Its certificate has been checked. */
  readonly knownAs: (hello: HelloFrame) => MemberAddress | string;
  /** Why this authenticated node must be refused; null if it is allowed. */
  readonly flawOf: (hello: HelloFrame, release: PeerRelease | null) => string | null;
  /**
   * Why a member with this many records on its disk must be disconnected; null if it may stay. Called in the order of
   * the member's reports.
   */
  readonly flawOfLog: (from: MemberSlot, syncedUpTo: number) => string | null;
  readonly tls: PeerTls;
  /** This member has connected and was accepted. */
  readonly onWelcome: (from: MemberAddress, hello: HelloFrame) => void;
  /** A part of a large message has come. */
  readonly onArriving?: (from: MemberSlot) => void;
  readonly onMessage: (
    from: MemberSlot,
    message: PeerMessage | StateDigestFrame | MemberCallFrame,
    arrival: Arrival,
  ) => void;
  readonly onSnapshotConnection: (from: MemberSlot, socket: Socket) => void;
  /** The certificate may belong to any node or user of the cluster. Without a handler, the socket is closed. */
  readonly onBackupConnection?: ((socket: tls.TLSSocket) => void) | undefined;
  /** A peer whose certificate was refused has accepted this node's. The node ids are unverified. */
  readonly onAcceptedBy?: (nodeIds: readonly string[]) => void;
  readonly onRefused: (remote: string, reason: string) => void;
}

export class InboundPeerServer {
  readonly #options: InboundPeerServerOptions;
  readonly #server: tls.Server;
  readonly #newcomers: PendingConnectionLimiter;
  readonly #sockets = new Set<tls.TLSSocket>();
  readonly #byMember = new Map<MemberSlot, tls.TLSSocket>();
  readonly #pongedAtMs = new WeakMap<tls.TLSSocket, number>();
  readonly #duePongs = new Map<tls.TLSSocket, NodeJS.Timeout>();

  constructor(options: InboundPeerServerOptions) {
    this.#options = options;
    this.#server = createTlsServer(
      options.tls,
      {
        ALPNProtocols: [BACKUPS_ALPN_PROTOCOL, ...releaseAlpnOptions.ALPNProtocols],
        requestCert: true,
        // Unauthorized peers are refused in #accept, where the reason can be sent and logged; node:tls would drop the
        // connection silently.
        rejectUnauthorized: false,
        minVersion: 'TLSv1.3',
        noDelay: true,
      },
      (socket) => this.#accept(socket),
    );
    this.#newcomers = new PendingConnectionLimiter(this.#server, {
      atMost: MAX_NEWCOMERS,
      deadlineMs: HELLO_TIMEOUT_MS,
      onTurnedAway: options.onRefused,
    });
    this.#server.on('tlsClientError', (error, socket) => {
      // Someone who hangs up during the handshake, such as a port scan, is not worth a log line.
      if ((error as NodeJS.ErrnoException).code !== 'ECONNRESET')
        options.onRefused(socket.remoteAddress ?? 'unknown address', error.message);
    });
  }

  /** Rejects with EADDRINUSE and the like. */
  listen(address: { host: string; port: number }): Promise<void> {
    return listenOn(this.#server, address);
  }

  close(): Promise<void> {
    this.#newcomers.clear();
    for (const socket of this.#sockets) socket.destroy();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  #accept(socket: tls.TLSSocket): void {
    const splitter = new FrameSplitter();
    let member: MemberSlot = 0;
    this.#sockets.add(socket);
    socket.setTimeout(SILENCE_MS).on('timeout', () => endIfSilent(socket));
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#sockets.delete(socket);
      if (this.#byMember.get(member) === socket) this.#byMember.delete(member);
    });
    if (!socket.authorized) return this.#refuseCertificate(socket);
    if (socket.alpnProtocol === BACKUPS_ALPN_PROTOCOL) {
      const { onBackupConnection = () => socket.destroy() } = this.#options;
      this.#newcomers.admit(socket);
      return onBackupConnection(socket);
    }
    let heardAtMs = Number.POSITIVE_INFINITY;
    let lateUntilMs = 0;
    const onData = (chunk: Buffer): void => {
      const nowMs = performance.now();
      if (nowMs - heardAtMs > INTERRUPTION_MS) lateUntilMs = nowMs + BACKLOG_MS;
      heardAtMs = nowMs;
      // Send a pong while a large message arrives, because on a slow link the peer's pings are stuck behind that message.
      if (member !== 0 && chunk.length >= TLS_RECORD_BYTES) {
        this.#pong(socket);
        this.#options.onArriving?.(member);
      }
      try {
        for (const body of splitter.push(chunk)) {
          const frame = decodePeerFrame(body);
          if (member !== 0) this.#onFrame(socket, member, { frame, bytes: body.length, isLate: nowMs < lateUntilMs });
          else if (frame.kind === 'hello' && frame.purpose === 'snapshot') {
            // The peer sends nothing before our hello, so this chunk cannot contain bytes of the next protocol.
            socket.off('data', onData).setTimeout(0);
            return this.#options.onSnapshotConnection(this.#welcome(socket, frame).memberSlot, socket);
          } else member = this.#welcome(socket, frame).memberSlot;
          if (socket.destroyed) return;
        }
      } catch (error) {
        if (!(error instanceof Refusal) && (error as Error).name !== 'FrameError') throw error;
        this.#refuse(socket, (error as Error).message);
      }
    };
    socket.on('data', onData);
  }

  /**
   * Refuses the peer, but waits for its hello, which shows that it accepts this node's certificate. The hello timeout
   * ends the wait.
   */
  #refuseCertificate(socket: tls.TLSSocket): void {
    const refusal = certificateRefusedFrame(String(socket.authorizationError));
    const claimed = peerNodeIds(socket);
    this.#options.onRefused(socket.remoteAddress ?? 'unknown address', refusal.reason);
    socket.end(encodePeerFrame(refusal));
    socket.once('data', () => {
      this.#options.onAcceptedBy?.(claimed);
      socket.destroySoon();
    });
  }

  #refuse(socket: tls.TLSSocket, reason: string): void {
    this.#options.onRefused(socket.remoteAddress ?? 'unknown address', reason);
    socket.end(encodePeerFrame({ kind: 'refused', reason: reason.slice(0, 500) }));
    socket.destroySoon();
  }

  /** Returns the connecting member. Throws Refusal if it is not allowed. */
  #welcome(socket: tls.TLSSocket, frame: PeerFrame): MemberAddress {
    const { hello, knownAs, flawOf } = this.#options;
    if (frame.kind !== 'hello') throw new Refusal(`a ${frame.kind} came before the hello`);
    const claimed = peerNodeIds(socket);
    if (!claimed.includes(frame.nodeId))
      throw new Refusal(`says it is ${frame.nodeId} but its certificate is for ${claimed.join(', ') || 'no node'}`);
    const { protocolVersion, clusterId } = hello;
    this.#options.onHello?.(frame);
    if (isLaterGeneration(clusterId, frame.clusterId)) {
      // Our hello makes a former member stand down. Withhold it until this generation has served, because the former
      // members may still be the real cluster.
      if (this.#options.hasServed?.() ?? true) socket.write(encodePeerFrame(hello));
      throw new Refusal(`${frame.nodeId} belongs to the cluster as it was before it was recovered or restored`);
    }
    const mismatch = helloMismatch(frame, { ...frame, protocolVersion, clusterId });
    if (mismatch !== null) throw new Refusal(mismatch);
    const peer = knownAs(frame);
    if (typeof peer === 'string') throw new Refusal(peer);
    const other =
      helloMismatch(frame, { ...frame, memberSlot: peer.memberSlot }) ?? flawOf(frame, negotiatedRelease(socket));
    if (other !== null) throw new Refusal(other);
    if (frame.purpose === 'messages') {
      this.#checkLog(peer.memberSlot, frame);
      this.#byMember.get(peer.memberSlot)?.destroy();
      this.#byMember.set(peer.memberSlot, socket);
    }
    this.#newcomers.admit(socket);
    socket.write(encodePeerFrame(hello));
    this.#options.onWelcome(peer, frame);
    return peer;
  }

  #checkLog(member: MemberSlot, { syncedUpTo }: Pick<HelloFrame, 'syncedUpTo'>): void {
    const flaw = this.#options.flawOfLog(member, syncedUpTo);
    if (flaw !== null) throw new Refusal(flaw);
  }

  /** A peer that keeps pinging and reads nothing gets no more answers. */
  #pong(socket: tls.TLSSocket): void {
    const nowMs = performance.now();
    if (nowMs - (this.#pongedAtMs.get(socket) ?? -Infinity) < PONG_AGAIN_MS) return;
    this.#pongedAtMs.set(socket, nowMs);
    this.#duePongs.set(socket, setTimeout(() => this.#sendDuePong(socket), PONG_DELAY_MS).unref());
  }

  #sendDuePong(socket: tls.TLSSocket): void {
    clearTimeout(this.#duePongs.get(socket));
    if (this.#duePongs.delete(socket) && socket.writable && socket.writableLength < MAX_UNREAD_BYTES)
      socket.write(PONG);
  }

  #onFrame(socket: tls.TLSSocket, member: MemberSlot, arrival: Arrival & { frame: PeerFrame }): void {
    const { frame } = arrival;
    if (frame.kind === 'ping') {
      this.#checkLog(member, frame);
      this.#pong(socket);
    } else if (frame.kind === 'hello' || frame.kind === 'refused' || frame.kind === 'pong')
      throw new Refusal(`an unexpected ${frame.kind}`);
    else this.#options.onMessage(member, frame, arrival);
    if (frame.kind === 'heartbeat' && this.#duePongs.size > 0) this.#sendDuePong(socket);
  }
}

/**
 * Waits once more before closing: if this process was stalled, the peer's bytes are still unread, and a stalled peer
 * needs time to send.
 */
function endIfSilent(socket: Socket): void {
  const { bytesRead } = socket;
  setTimeout(() => socket.bytesRead === bytesRead && socket.destroy(), LAST_CHANCE_MS).unref();
}

class Refusal extends Error {
  override readonly name = 'Refusal';
}
