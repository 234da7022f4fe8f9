/**
 * Waits for the first client after a promotion, on every node. A node cannot see clients that never reach it, so it must
 * remember that the source had some, although the source may be lost by then. This is not in the log, because nodes
 * compare snapshots across releases.
 */
import * as z from 'zod';
import type { AdminState } from '../../kv/admin/admin-state.ts';
import { type ClientArrivalNote, clientArrivalNoteSchema } from '../../shared/contract/clients/client-arrival.ts';
import type { StateFile } from '../../storage/state-file.ts';
import type { StandbyClock } from './source.ts';

/** For the peers that were away when the note last changed. */
const REPEAT_MS = 2000;

export const storedClientArrivalSchema = z.object({
  note: clientArrivalNoteSchema,
  /** When this node began to wait. */
  awaitedSinceUnixMs: z.number().optional(),
});
type Stored = z.infer<typeof storedClientArrivalSchema>;

export interface ClientArrivalDeps {
  readonly admin: () => Pick<AdminState, 'standby' | 'isClosed'>;
  /** Time since a client last used this node. null: none has since its start. */
  readonly usedMsAgo: () => number | null;
  readonly file: Pick<StateFile<Stored>, 'readSync' | 'write'>;
  readonly tellPeers: (note: ClientArrivalNote) => void;
  readonly clock: Omit<StandbyClock, 'sleep'>;
}

const rankOf = ({ version, clients }: ClientArrivalNote) => (clients === 'arrived' ? Infinity : version);

export class ClientArrival {
  readonly #deps: ClientArrivalDeps;
  #stored: Stored;
  #closedAtMs = -Infinity;
  #toldAtMs = -Infinity;

  constructor(deps: ClientArrivalDeps) {
    this.#deps = deps;
    this.#stored = deps.file.readSync() ?? { note: { version: 0, clients: 'none' } };
  }

  get expectsClients(): boolean {
    return this.#stored.note.clients === 'expected';
  }

  /** What the leader has found at the source. */
  expectClients(areExpected: boolean): void {
    const { version, clients } = this.#stored.note;
    if (clients === 'arrived' || areExpected === this.expectsClients) return;
    this.#keep({ note: { version: version + 1, clients: areExpected ? 'expected' : 'none' } });
    this.#tell();
  }

  hear(note: ClientArrivalNote): void {
    const [own, heard] = [rankOf(this.#stored.note), rankOf(note)];
    if (heard > own) this.#keep({ note });
    if (heard < own) this.#tell();
  }

  /** Call it about once a second. */
  check(): void {
    const { admin, usedMsAgo, clock } = this.#deps;
    const { standby, isClosed } = admin();
    if (standby === null) return;
    const nowMs = clock.nowMs();
    if (isClosed) this.#closedAtMs = nowMs;
    // A peer that knows better answers, so a note that expects no clients needs no repetition.
    if (!this.expectsClients) return;
    const { note, awaitedSinceUnixMs } = this.#stored;
    // Even a standby answers some calls of its operator.
    if (!isClosed && nowMs - (usedMsAgo() ?? Infinity) > this.#closedAtMs) {
      this.#keep({ note: { ...note, clients: 'arrived' } });
      return this.#tell();
    }
    if (!isClosed && awaitedSinceUnixMs === undefined) this.#keep({ note, awaitedSinceUnixMs: clock.nowUnixMs() });
    if (nowMs - this.#toldAtMs >= REPEAT_MS) this.#tell();
  }

  /** undefined: this node waits for no client. */
  awaitedMs(): number | undefined {
    if (!this.expectsClients || this.#deps.admin().isClosed) return undefined;
    const nowUnixMs = this.#deps.clock.nowUnixMs();
    return Math.max(0, nowUnixMs - (this.#stored.awaitedSinceUnixMs ?? nowUnixMs));
  }

  #keep(stored: Stored): void {
    this.#stored = stored;
    void this.#deps.file.write(stored);
  }

  #tell(): void {
    this.#toldAtMs = this.#deps.clock.nowMs();
    this.#deps.tellPeers(this.#stored.note);
  }
}
