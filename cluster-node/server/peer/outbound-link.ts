/**
 * The connection on which this node sends to one peer; the peer sends on a connection of its own. A lost connection is
 * retried for ever: after 20 ms, then with a back-off of up to 1 s. Pings detect a dead path, because after a cut the
 * kernel's retransmissions may pause for many seconds after the path has healed.
 */
import { isIP } from 'node:net';
import type tls from 'node:tls';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import {
  isLinkRefusal,
  LINK_PROBLEM_REPEAT_MS,
  type LinkProblem,
} from '../../shared/contract/cluster/link-problems.ts';
import type { RequestId } from '../../shared/contract/cluster/peer.ts';
import { connectTls } from '../net/current-tls.ts';
import { linkProblemOfRefusal, linkProblemOfCertificate } from './certificate-refusal.ts';
import { decodePeerFrame, encodePeerFrame, type PeerFrame, type HelloFrame } from './codec.ts';
import { FrameSplitter } from './frame-splitter.ts';
import { checkNodeIdentity, foreignCaKeyIdOf, type PeerTls } from './identity.ts';
import { OutboundPeerQueue } from './outbound-queue.ts';
import type { PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import { InFlightLogPage } from './in-flight-page.ts';
import { negotiatedRelease, releaseAlpnOptions } from './release.ts';
import { isDueToMissingRoute } from './route.ts';
import { whyHandshakeStalls } from './small-packets.ts';
import type { ReportedLogLength } from './reported-log-length.ts';
import {
  isDnsFailure,
  DNS_TIMEOUT_CODE,
  type SystemError,
  systemErrorOf,
} from '../../shared/contract/common/system-error.ts';
import { systemErrorLineOf, toErrorLine } from '../../shared/contract/common/last-error.ts';

const FIRST_RETRY_MS = 20;
const LAST_RETRY_MS = 1000;
/** The timeout for each of the three round trips that make a connection: TCP, TLS and the hellos. */
const CONNECT_TIMEOUT_MS = 1500;
const PING_MS = 500;
/** A ping leaves up to this much early or late, so that it can travel with a heartbeat. */
const PING_SLACK_MS = 50;
const SILENCE_MS = 2000;
/** Size limit of one write, so that completed writes show progress even on a slow path. */
const WRITE_BYTES = 256 * 1024;
/** From this average size, frames are cheaper to write as a vector than to copy into one buffer. */
const VECTOR_FRAME_BYTES = 2048;

export interface PeerAddress extends MemberAddress {
  /** The previous address of a member that moves. It may still be there, so both addresses are tried alternately. */
  readonly before?: Pick<MemberAddress, 'address' | 'peerPort'>;
}

export interface OutboundLinkOptions {
  readonly peer: PeerAddress;
  readonly hello: HelloFrame;
  readonly length: ReportedLogLength;
  /** The node answered with this hello, which is validated next. */
  readonly onHello?: (hello: HelloFrame) => void;
  /** Why the node that answered with this hello must be refused; null if it is fine. */
  readonly flawOf: (hello: HelloFrame, release: PeerRelease | null) => string | null;
  readonly tls: PeerTls;
  /** Asked when a forwarded request is about to be written to the socket. */
  readonly isAbandoned?: ((request: RequestId) => boolean) | undefined;
  readonly onUp: () => void;
  /** Only after `onUp`. */
  readonly onDown: (reason: string) => void;
  /** The peer cannot be reached, or refuses this node: reported when the reason changes. */
  readonly onFailure: (reason: string) => void;
  /** The connection fails for a known reason. Repeated every `LINK_PROBLEM_REPEAT_MS`. */
  readonly onFlaw?: (flaw: LinkProblem, reason: string) => void;
  /** The peer's name does not resolve. null: that no longer keeps the link down. */
  readonly onUnresolved?: (error: SystemError | null) => void;
}

export class OutboundLink {
  readonly page = new InFlightLogPage();
  /** Why the last attempt was refused. null: it succeeded, or failed in another way. */
  refusal: LinkProblem | null = null;
  /** See `PeerRefusal`. From the last completed handshake. */
  foreignCa: string | undefined;
  /** The peer ended the last connection, and its host refuses new ones. Most firewalls make a link fall silent instead. */
  isPortClosed = false;
  /** Why the last attempt to connect failed, with the address. undefined: it succeeded. */
  lastError: string | undefined;
  /** The release that the last connection agreed on. */
  release: PeerRelease = 0;
  #wasEndedByPeer = false;
  #attemptRefusal: LinkProblem | null = null;
  readonly #options: OutboundLinkOptions;
  readonly #queue = new OutboundPeerQueue();
  #socket: tls.TLSSocket | null = null;
  #isUp = false;
  /** The next attempt goes to the peer's previous address. */
  #isAtBefore = false;
  #isClosed = false;
  #dueFlush: NodeJS.Immediate | undefined;
  #pings: NodeJS.Timeout | undefined;
  #pingedAtMs = 0;
  #isPingDue = false;
  /** The peer's silence, counted in ping intervals, so that a stall of this process does not add to it. */
  #silentMs = 0;
  #failures = 0;
  #failedLookups = 0;
  #lastFailure = '';
  #flawDueAtMs = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(options: OutboundLinkOptions) {
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  open(): void {
    if (!this.#isClosed) this.#connect();
  }

  /** The peer is known to be up: start a pending reconnection now. */
  hurry(): void {
    if (this.#isClosed || this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#connect();
  }

  /** Sends the frame at `flush`, or at the end of this event loop iteration. It is lost if the connection is down. */
  send(frame: Buffer, isEssential: boolean, request?: RequestId): void {
    if (!this.#isUp) return;
    this.#queue.push({ bytes: frame, isEssential, request });
    this.#dueFlush ??= setImmediate(() => this.flush());
  }

  /** Writes the frame now. What is queued stays behind, because a process that must end sends nothing else. */
  sendLast(frame: Buffer): void {
    if (this.#isUp) this.#socket?.write(frame);
  }

  flush(): void {
    clearImmediate(this.#dueFlush);
    this.#dueFlush = undefined;
    const socket = this.#socket;
    if (!this.#isUp || socket === null) return;
    if (!this.#queue.isEmpty && performance.now() - this.#pingedAtMs >= PING_MS - PING_SLACK_MS)
      this.#queuePing(socket);
    while ((this.#isPingDue || !this.#queue.isEmpty) && !socket.writableNeedDrain) {
      const frames = this.#queue.take(WRITE_BYTES, this.#options.isAbandoned);
      const ping = this.#takePing();
      if (ping !== null) frames.unshift(ping);
      if (frames.length === 0) return;
      writeTogether(socket, frames);
    }
  }

  #queuePing(socket: tls.TLSSocket): void {
    this.#pingedAtMs = performance.now();
    this.#pings?.refresh();
    this.#silentMs += PING_MS;
    if (this.#silentMs > SILENCE_MS) socket.destroy(new Error(`silent for ${SILENCE_MS} ms`));
    else this.#isPingDue = true;
  }

  #takePing(): Buffer | null {
    const { length } = this.#options;
    const news = length.news();
    const syncedUpTo = this.#isPingDue ? length.now : news;
    this.#isPingDue = false;
    return syncedUpTo === null ? null : encodePeerFrame({ kind: 'ping', syncedUpTo });
  }

  close(): void {
    this.#noteLookup(null);
    this.#isClosed = true;
    if (this.#timer) clearTimeout(this.#timer);
    if (this.#isUp) this.flush();
    this.#socket?.end();
    this.#socket?.destroySoon();
  }

  #connect(): void {
    this.#timer = null;
    const { peer, tls: keys, hello } = this.#options;
    const { address, peerPort } = this.#isAtBefore ? (peer.before ?? peer) : peer;
    const socket = connectTls(keys, {
      ...releaseAlpnOptions,
      host: address,
      port: peerPort,
      minVersion: 'TLSv1.3',
      checkServerIdentity: checkNodeIdentity(peer.nodeId),
    });
    this.#socket = socket;
    let reason = 'the connection was closed';
    let isRefusedByHost = false;
    let systemErrorLine: string | undefined;
    const endpoint = `${isIP(address) === 6 ? `[${address}]` : address}:${peerPort}`;
    this.#silentMs = 0;
    let unresolved: SystemError | null = isIP(address) === 0 ? { code: DNS_TIMEOUT_CODE, address } : null;
    socket.once('lookup', (error) => {
      const failure = systemErrorOf(error);
      unresolved = failure && isDnsFailure(failure) ? failure : null;
    });
    socket.setNoDelay(true);
    const guard = setTimeout(() => {
      if (!socket.connecting && !socket.authorized) void this.#onStalledHandshake({ host: address, port: peerPort });
      socket.destroy(new Error('no answer'));
    }, CONNECT_TIMEOUT_MS);
    this.#pingedAtMs = performance.now();
    this.#pings = setInterval(() => {
      this.#queuePing(socket);
      this.flush();
    }, PING_MS + PING_SLACK_MS);
    const splitter = new FrameSplitter();
    const onStep = () => {
      this.#silentMs = 0;
      guard.refresh();
    };
    socket.on('connect', onStep);
    // Read the certificate before Node's own listener runs, because that listener discards a certificate that it refuses.
    socket.prependOnceListener('secure', () => {
      this.foreignCa = foreignCaKeyIdOf(socket, peer.nodeId, keys);
    });
    socket.on('secureConnect', () => {
      onStep();
      socket.write(encodePeerFrame({ ...hello, syncedUpTo: this.#options.length.now }));
    });
    socket.on('drain', () => {
      // A slow path that still accepts bytes is not dead, even if its pongs are late.
      this.#silentMs = 0;
      this.flush();
    });
    socket.on('data', (chunk: Buffer) => {
      this.#silentMs = 0;
      try {
        for (const body of splitter.push(chunk)) {
          const refusal = this.#onFrame(decodePeerFrame(body), socket);
          if (refusal !== null) throw new Error(refusal);
          clearTimeout(guard);
        }
      } catch (error) {
        socket.destroy(error as Error);
      }
    });
    socket.on('error', (error) => {
      const { code } = error as NodeJS.ErrnoException;
      reason = error.message || String(code);
      systemErrorLine = systemErrorLineOf(error, endpoint);
      isRefusedByHost = code === 'ECONNREFUSED';
      if (socket.authorizationError) this.#tellFlaw(linkProblemOfCertificate(error), reason);
      // Found by this end, or reported by the other.
      else if (code?.endsWith('BAD_RECORD_MAC')) this.#tellFlaw('corrupted', 'bytes were changed on the way');
      else void this.#checkRoute(error);
    });
    socket.on('close', () => {
      clearTimeout(guard);
      clearInterval(this.#pings);
      if (!this.#isAtBefore) this.#noteLookup(unresolved);
      if (this.#isUp) this.#wasEndedByPeer = this.#silentMs <= SILENCE_MS;
      this.isPortClosed = isRefusedByHost && this.#wasEndedByPeer;
      if (!this.#isUp && !this.#isAtBefore) this.lastError = systemErrorLine ?? toErrorLine(`${reason} (${endpoint})`);
      this.#onClosed(reason);
    });
  }

  /** Why the connection must end, or null. */
  #onFrame(frame: PeerFrame, socket: tls.TLSSocket): string | null {
    if (frame.kind === 'pong' && this.#isUp) return null;
    if (frame.kind === 'refused')
      return this.#tellFlaw(linkProblemOfRefusal(frame), `refused by the peer: ${frame.reason}`);
    if (frame.kind !== 'hello' || this.#isUp) return `an unexpected ${frame.kind}`;
    this.#options.onHello?.(frame);
    const mismatch = helloMismatch(frame, { ...this.#options.hello, ...pick(this.#options.peer) });
    if (mismatch !== null) return this.#tellFlaw('identity', mismatch);
    const release = negotiatedRelease(socket);
    const flaw = this.#options.flawOf(frame, release);
    if (flaw !== null) return this.#tellFlaw('data', flaw);
    this.release = release ?? 0;
    this.#flawDueAtMs = 0;
    this.#isUp = true;
    this.refusal = null;
    this.isPortClosed = false;
    this.lastError = undefined;
    this.#options.length.onWelcome();
    this.#failures = 0;
    this.#lastFailure = '';
    this.#noteLookup(null);
    this.#options.onUp();
    return null;
  }

  async #onStalledHandshake(address: { readonly host: string; readonly port: number }): Promise<void> {
    const flaw = performance.now() >= this.#flawDueAtMs ? await whyHandshakeStalls(address) : null;
    const although = flaw === 'unread' ? 'the host accepts connections' : 'small packets pass';
    if (flaw !== null && !this.#isUp) this.#tellFlaw(flaw, `the TLS handshake gets no response, although ${although}`);
  }

  async #checkRoute(error: NodeJS.ErrnoException): Promise<void> {
    if (performance.now() >= this.#flawDueAtMs && (await isDueToMissingRoute(error)) && !this.#isUp)
      this.#tellFlaw('noRoute', 'this host has no route to it');
  }

  /** Reports only from the second failed lookup on, because a single timeout may be caused by a stall of this process. */
  #noteLookup(error: SystemError | null): void {
    if (this.#isClosed) return;
    if (this.#failedLookups > 0) this.#options.onUnresolved?.(error);
    this.#failedLookups = error === null ? 0 : this.#failedLookups + 1;
  }

  /** Returns the reason. */
  #tellFlaw(flaw: LinkProblem, reason: string): string {
    if (isLinkRefusal(flaw)) this.#attemptRefusal = flaw;
    if (performance.now() < this.#flawDueAtMs || this.#isClosed) return reason;
    this.#flawDueAtMs = performance.now() + LINK_PROBLEM_REPEAT_MS;
    this.#options.onFlaw?.(flaw, reason);
    return reason;
  }

  #onClosed(reason: string): void {
    this.#socket = null;
    [this.refusal, this.#attemptRefusal] = [this.#attemptRefusal, null];
    const wasUp = this.#isUp;
    this.#isUp = false;
    this.#queue.clear();
    this.page.forget();
    if (this.#isClosed) return;
    if (wasUp) this.#options.onDown(reason);
    else {
      if (!this.#isAtBefore && reason !== this.#lastFailure) this.#options.onFailure((this.#lastFailure = reason));
      // After a working connection, the next attempt tries the same address first.
      this.#isAtBefore = this.#options.peer.before !== undefined && !this.#isAtBefore;
    }
    const delayMs = Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** this.#failures++);
    this.#timer = setTimeout(() => this.#connect(), delayMs * (0.5 + Math.random() / 2));
  }
}

function writeTogether(socket: tls.TLSSocket, frames: readonly Buffer[]): void {
  let bytes = 0;
  for (const frame of frames) bytes += frame.length;
  if (frames.length === 1) socket.write(frames[0] as Buffer);
  else if (bytes < frames.length * VECTOR_FRAME_BYTES) socket.write(Buffer.concat(frames, bytes));
  else {
    socket.cork();
    for (const frame of frames) socket.write(frame);
    socket.uncork();
  }
}

function pick({ nodeId, memberSlot }: MemberAddress): Pick<HelloFrame, 'nodeId' | 'memberSlot'> {
  return { nodeId, memberSlot };
}

/** The first field in which a hello differs from what it should be, in words; null when none does. */
export function helloMismatch(
  found: HelloFrame,
  wanted: Pick<HelloFrame, 'protocolVersion' | 'clusterId' | 'nodeId' | 'memberSlot'>,
): string | null {
  for (const field of ['protocolVersion', 'clusterId', 'nodeId', 'memberSlot'] as const)
    if (found[field] !== wanted[field]) return `${field} is ${found[field]} there, ${wanted[field]} was expected`;
  return null;
}
