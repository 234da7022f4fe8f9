/** Opens the channels of one connection and passes received packets to them (RFC 4254, 5.1). */
import { type WireReader, wireOf } from '../basics/wire.ts';
import { Channel, MAX_PACKET_BYTES, WINDOW_BYTES } from './channel.ts';
import { Message } from './message.ts';

/** The host did not open a channel. `reason`: see RFC 4254, 5.1. undefined: the connection had ended. */
export class ChannelRefused extends Error {
  readonly reason: number | undefined;
  constructor(text: string, reason: number | undefined) {
    super(text);
    this.name = 'ChannelRefused';
    this.reason = reason;
  }
}

export class Channels {
  readonly #send: (payload: Buffer) => void;
  readonly #opening = new Map<number, PromiseWithResolvers<Channel>>();
  readonly #open = new Map<number, Channel>();
  #lastId = 0;
  #hasEnded = false;

  constructor(send: (payload: Buffer) => void) {
    this.#send = send;
  }

  /** `more`: further fields for this kind of channel. Throws ChannelRefused. */
  async open(kind: string, more: readonly (string | number)[] = []): Promise<Channel> {
    if (this.#hasEnded) throw new ChannelRefused('the connection is closed', undefined);
    const id = ++this.#lastId;
    const opened = Promise.withResolvers<Channel>();
    this.#opening.set(id, opened);
    this.#send(wireOf({ byte: Message.channelOpen }, kind, id, WINDOW_BYTES, MAX_PACKET_BYTES, ...more));
    return await opened.promise;
  }

  /** Throws RangeError if the packet is too short. */
  receive(reader: WireReader): void {
    const type = reader.byte();
    if (type === Message.globalRequest) {
      reader.string();
      if (reader.boolean()) this.#send(wireOf({ byte: Message.requestFailure }));
      return;
    }
    if (type < Message.channelOpenConfirmation || type > Message.channelFailure) return;
    const id = reader.uint32();
    const opening = this.#opening.get(id);
    if (opening === undefined) {
      if (this.#open.get(id)?.receive(type, reader) === false) this.#open.delete(id);
      return;
    }
    this.#opening.delete(id);
    if (type !== Message.channelOpenConfirmation) {
      const reason = reader.uint32();
      opening.reject(new ChannelRefused(reader.text(), reason));
      return;
    }
    const peer = { channel: reader.uint32(), windowBytes: reader.uint32(), maxPacketBytes: reader.uint32() };
    const channel = new Channel(peer, this.#send);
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
