/**
 * Stores people, their links and their sessions in `people.json`. It is not part of the fleet file, which may lose its
 * last writes in a power failure: a removed person must stay removed.
 */
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { roleSchema } from '../../../contract/model/person.ts';
import { Listeners } from '../basics/listeners.ts';
import { errorReason } from '../computer/error-text.ts';
import { writeDurably } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';

const HOUR_MS = 3_600_000;
const MAX_IDLE_MS = 30 * 24 * HOUR_MS;
const MAX_SSO_SESSION_MS = 12 * HOUR_MS;

const sessionSchema = z.object({
  hash: z.string(),
  name: z.string(),
  beganAtUnixMs: z.number(),
  usedAtUnixMs: z.number(),
  /** Missing: a link opened the session. `rules` identifies the provider and the roles of its groups at that time. */
  sso: z.object({ rules: z.string(), groupRole: roleSchema.nullable() }).optional(),
});
export type StoredSession = z.infer<typeof sessionSchema>;

const contentSchema = z.object({
  version: z.literal(1),
  /** The console's last fixed address, for links that are made while it does not run. */
  origin: z.string().nullable(),
  people: z.array(z.object({ name: z.string(), role: roleSchema })).readonly(),
  /** Names that single sign-on has admitted, so that they can be removed after their sessions have ended. */
  admitted: z.array(z.string()).readonly(),
  /** Names that no group admits. */
  removed: z.array(z.string()).readonly(),
  links: z.array(z.object({ hash: z.string(), name: z.string(), expiresAtUnixMs: z.number() })).readonly(),
  sessions: z.array(sessionSchema).readonly(),
});
export type StoredPeople = z.infer<typeof contentSchema>;

const EMPTY: StoredPeople = {
  version: 1,
  origin: null,
  people: [],
  admitted: [],
  removed: [],
  links: [],
  sessions: [],
};

export function sessionEndUnixMs({ sso, beganAtUnixMs, usedAtUnixMs }: StoredSession): number {
  return sso ? beganAtUnixMs + MAX_SSO_SESSION_MS : usedAtUnixMs + MAX_IDLE_MS;
}

export class PeopleFile {
  readonly #path: string;
  readonly #clock: () => number;
  readonly #listeners = new Listeners();
  /** null: not read yet. A damaged file must not stop the commands that do not need it. */
  #content: StoredPeople | null = null;
  #written: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  readonly onChange = this.#listeners.add;

  constructor(path: string, clock: () => number) {
    this.#path = path;
    this.#clock = clock;
  }

  /** Omits expired links and sessions. Throws FailureError `storeCorrupt`. */
  read(): StoredPeople {
    this.#content ??= load(this.#path);
    const { links, sessions } = this.#content;
    const nowUnixMs = this.#clock();
    return {
      ...this.#content,
      links: links.filter(({ expiresAtUnixMs }) => nowUnixMs < expiresAtUnixMs),
      sessions: sessions.filter((session) => nowUnixMs < sessionEndUnixMs(session)),
    };
  }

  /** Changes run one at a time, and take effect when they are on disk. `edit` returns null to change nothing. */
  change(edit: (before: StoredPeople) => Partial<StoredPeople> | null): Promise<void> {
    if (this.#isClosed) return Promise.reject(new DOMException('The engine has stopped.', 'AbortError'));
    const done = this.#written.then(async () => {
      const before = this.read();
      const edited = edit(before);
      if (edited === null) return;
      const after = { ...before, ...edited };
      await writeDurably(this.#path, `${JSON.stringify(after, null, 2)}\n`);
      this.#content = after;
      this.#listeners.tell();
    });
    this.#written = done.catch(() => undefined);
    return done;
  }

  /** Waits for the changes that have begun, and refuses later ones: the next engine may already own the file. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#written;
  }
}

function load(path: string): StoredPeople {
  try {
    return contentSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') return EMPTY;
    const reason = code === undefined ? 'it is damaged, or a later version of Synod wrote it' : errorReason(cause);
    throw new FailureError(
      {
        kind: 'storeCorrupt',
        message: `The list of people in ${path} cannot be read: ${reason}.`,
        nextStep:
          'Restore the file from a backup, or move it away and add the people again. Groups at the sign-in provider then admit removed people too, so check them first.',
      },
      { cause },
    );
  }
}
