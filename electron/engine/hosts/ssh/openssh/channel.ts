/** One channel of the SSH connection protocol (RFC 4254, 5), with flow control, as Node streams. */
import { Duplex, Readable, Writable } from 'node:stream';
import type { CommandExit, RunningShell, TerminalSize } from '../basics/link.ts';
import { type SshWireByte, type SshWireReader, encodeSshWire } from '../basics/wire.ts';
import { SshMessageType } from './message.ts';

/** How much the host may send before it was read, in bytes. Same as OpenSSH's sessions. */
export const SSH_CHANNEL_WINDOW_BYTES = 2 << 20;
export const MAX_SSH_PACKET_BYTES = 32 << 10;
const GRANT_BYTES = SSH_CHANNEL_WINDOW_BYTES / 8;
/** RFC 4254, 5.2: SSH_EXTENDED_DATA_STDERR. */
const STDERR = 1;

/** The host's side of the channel. */
export interface RemoteChannel {
  channel: number;
  /** How many bytes may be sent now. */
  windowBytes: number;
  maxPacketBytes: number;
}

export class SshChannel implements RunningShell {
  readonly stdin: Writable;
  readonly stdout = new HostOutput((bytes) => this.#grant(bytes));
  readonly stderr = new HostOutput((bytes) => this.#grant(bytes));
  exit: CommandExit | null = null;
  readonly closed: Promise<void>;
  readonly #send: (payload: Buffer) => void;
  readonly #peer: RemoteChannel;
  /** Input that waits until the host accepts more. */
  #unsent: { rest: Buffer; done: () => void } | null = null;
  /** Bytes that were read but not yet reported to the host. */
  #takenBytes = 0;
  #hasSentClose = false;
  #hasEndedOutputs = false;
  readonly #over = Promise.withResolvers<void>();
  readonly #answers: ((granted: boolean) => void)[] = [];

  constructor(peer: RemoteChannel, send: (payload: Buffer) => void) {
    this.#peer = peer;
    this.#send = send;
    this.stdin = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        this.#unsent = { rest: chunk, done };
        this.#sendWhatFits();
      },
      final: (done) => {
        this.#toPeer(SshMessageType.channelEof);
        done();
      },
    });
    // A command may end before it has read everything. Its exit code shows whether that is an error.
    this.stdin.on('error', () => {});
    const read = (stream: HostOutput): Promise<void> => new Promise((resolve) => stream.once('close', resolve));
    this.closed = Promise.all([this.#over.promise, read(this.stdout), read(this.stderr)]).then(() => {});
  }

  /** Sends a request for this channel. Returns whether the host accepted it. */
  async request(name: string, ...argument: readonly (string | number)[]): Promise<boolean> {
    this.#toPeer(SshMessageType.channelRequest, name, { byte: 1 }, ...argument);
    return await new Promise((resolve) => this.#answers.push(resolve));
  }

  /** Servers reject this request, but reply in order, so the reply confirms that all earlier input has arrived. */
  readonly confirm = (): Promise<void> =>
    new Promise((resolve) => void this.request('keepalive@openssh.com').then(() => this.#hasSentClose || resolve()));

  /** RFC 4254, 6.7. The sizes in pixels are not sent. */
  readonly resize = ({ columns, rows }: TerminalSize): void =>
    this.#toPeer(SshMessageType.channelRequest, 'window-change', { byte: 0 }, columns, rows, 0, 0);

  readonly stop = (): void => {
    this.#toPeer(SshMessageType.channelRequest, 'signal', { byte: 0 }, 'TERM');
    this.close();
  };

  readonly close = (): void => {
    this.#sayClose();
    this.stdin.destroy();
    // Drain the streams: they end only after their data has been read, and the reader may be gone.
    this.stdout.resume();
    this.stderr.resume();
  };

  /**
   * Handles a packet for this channel. `reader` is positioned after the channel number. Returns false for the last
   * packet.
   */
  receive(type: number, reader: SshWireReader): boolean {
    switch (type) {
      case SshMessageType.channelWindowAdjust:
        this.#peer.windowBytes += reader.uint32();
        this.#sendWhatFits();
        return true;
      case SshMessageType.channelData:
        this.stdout.deliver(reader.string());
        return true;
      case SshMessageType.channelExtendedData:
        if (reader.uint32() === STDERR) this.stderr.deliver(reader.string());
        else this.#grant(reader.string().length);
        return true;
      case SshMessageType.channelEof:
        this.#endOutputs();
        return true;
      case SshMessageType.channelRequest:
        this.#takeRequest(reader);
        return true;
      case SshMessageType.channelSuccess:
      case SshMessageType.channelFailure:
        this.#answers.shift()?.(type === SshMessageType.channelSuccess);
        return true;
      case SshMessageType.channelClose:
        this.#sayClose();
        this.end();
        return false;
      default:
        return true;
    }
  }

  /** Called when no more packets will arrive. */
  end(): void {
    this.#hasSentClose = true;
    this.stdin.destroy();
    this.#endOutputs();
    this.#over.resolve();
    for (const answer of this.#answers.splice(0)) answer(false);
  }

  #endOutputs(): void {
    if (this.#hasEndedOutputs) return;
    this.#hasEndedOutputs = true;
    this.stdout.push(null);
    this.stderr.push(null);
  }

  #takeRequest(reader: SshWireReader): void {
    const name = reader.text();
    const wantsAnswer = reader.boolean();
    if (name === 'exit-status') this.exit = { code: reader.uint32(), signal: null };
    else if (name === 'exit-signal') this.exit = { code: null, signal: `SIG${reader.text()}` };
    else if (wantsAnswer) this.#toPeer(SshMessageType.channelFailure);
  }

  #sendWhatFits(): void {
    const unsent = this.#unsent;
    if (unsent === null) return;
    while (unsent.rest.length > 0 && this.#peer.windowBytes > 0) {
      const bytes = Math.min(unsent.rest.length, this.#peer.windowBytes, this.#peer.maxPacketBytes);
      this.#toPeer(SshMessageType.channelData, unsent.rest.subarray(0, bytes));
      this.#peer.windowBytes -= bytes;
      unsent.rest = unsent.rest.subarray(bytes);
    }
    if (unsent.rest.length > 0) return;
    this.#unsent = null;
    unsent.done();
  }

  #grant(bytes: number): void {
    this.#takenBytes += bytes;
    if (this.#takenBytes < GRANT_BYTES) return;
    this.#toPeer(SshMessageType.channelWindowAdjust, this.#takenBytes);
    this.#takenBytes = 0;
  }

  #sayClose(): void {
    this.#toPeer(SshMessageType.channelClose);
    this.#hasSentClose = true;
  }

  /** RFC 4254, 5.3: nothing may be sent after closing the channel. */
  #toPeer(type: number, ...parts: readonly (SshWireByte | number | string | Buffer)[]): void {
    if (!this.#hasSentClose) this.#send(encodeSshWire({ byte: type }, this.#peer.channel, ...parts));
  }
}

/** Combines the channel's stdin and stdout into one stream for a forwarded connection. */
export function duplexOf(channel: SshChannel): Duplex {
  channel.stderr.resume();
  // @ts-expect-error Node accepts a pair of its own streams, but its types list only web streams.
  const stream = Duplex.from({ readable: channel.stdout, writable: channel.stdin });
  stream.on('close', () => channel.close());
  return stream.on('error', () => {});
}

/** A command's output as a stream. The host may only send more after the data was read. */
class HostOutput extends Readable {
  readonly #taken: (bytes: number) => void;
  /** Received bytes that were not read yet. */
  #untakenBytes = 0;

  /** `taken` is called with the number of further bytes that the host may send. */
  constructor(taken: (bytes: number) => void) {
    super();
    this.#taken = taken;
  }

  deliver(bytes: Buffer): void {
    const hasRoom = this.destroyed || this.readableEnded || this.push(bytes);
    if (hasRoom) this.#taken(bytes.length);
    else this.#untakenBytes += bytes.length;
  }

  override _read(): void {
    const bytes = this.#untakenBytes;
    this.#untakenBytes = 0;
    if (bytes > 0) this.#taken(bytes);
  }
}
