/** Opens the channels of one connection and passes received packets to them (RFC 4254, 5.1). */
import { type SshWireReader, encodeSshWire } from '../basics/wire.ts';
import { SshChannel, MAX_SSH_PACKET_BYTES, SSH_CHANNEL_WINDOW_BYTES } from './channel.ts';
import { SshMessageType } from './message.ts';

/** The host did not open a channel. `reason`: see RFC 4254, 5.1. undefined: the connection had ended. */
export class ChannelRefused extends Error {
  readonly reason: number | undefined;
  constructor(text: string, reason: number | undefined) {
    super(text);
    this.name = 'ChannelRefused';
    this.reason = reason;
  }
}

export class SshChannels {
  readonly #send: (payload: Buffer) => void;
  readonly #opening = new Map<number, PromiseWithResolvers<SshChannel>>();
  readonly #open = new Map<number, SshChannel>();
  #lastId = 0;
  #hasEnded = false;

  constructor(send: (payload: Buffer) => void) {
    this.#send = send;
  }

  /** `more`: further fields for this kind of channel. Throws ChannelRefused. */
  async open(kind: string, more: readonly (string | number)[] = []): Promise<SshChannel> {
    if (this.#hasEnded) throw new ChannelRefused('the connection is closed', undefined);
    const id = ++this.#lastId;
    const opened = Promise.withResolvers<SshChannel>();
    this.#opening.set(id, opened);
    this.#send(
      encodeSshWire(
        { byte: SshMessageType.channelOpen },
        kind,
        id,
        SSH_CHANNEL_WINDOW_BYTES,
        MAX_SSH_PACKET_BYTES,
        ...more,
      ),
    );
    return await opened.promise;
  }

  /** Throws RangeError if the packet is too short. */
  receive(reader: SshWireReader): void {
    const type = reader.byte();
    if (type === SshMessageType.globalRequest) {
      reader.string();
      if (reader.boolean()) this.#send(encodeSshWire({ byte: SshMessageType.requestFailure }));
      return;
    }
    if (type < SshMessageType.channelOpenConfirmation || type > SshMessageType.channelFailure) return;
    const id = reader.uint32();
    const opening = this.#opening.get(id);
    if (opening === undefined) {
      if (this.#open.get(id)?.receive(type, reader) === false) this.#open.delete(id);
      return;
    }
    this.#opening.delete(id);
    if (type !== SshMessageType.channelOpenConfirmation) {
      const reason = reader.uint32();
      opening.reject(new ChannelRefused(reader.text(), reason));
      return;
    }
    const peer = { channel: reader.uint32(), windowBytes: reader.uint32(), maxPacketBytes: reader.uint32() };
    const channel = new SshChannel(peer, this.#send);
    this.#open.set(id, channel);
    opening.resolve(channel);
  }

  /** Called when the connection has ended. */
  end(): void {
    this.#hasEnded = true;
    for (const { reject } of this.#opening.values()) reject(new ChannelRefused('the connection is closed', undefined));
    for (const channel of this.#open.values()) channel.end();
    this.#opening.clear();
    this.#open.clear();
  }
}
