import { sayAuthor } from '../../../electron/contract/authors.ts';
import type { Happenings } from '../../../electron/contract/incidents.ts';
import type { Period } from '../../../electron/contract/period.ts';
import type { EventLevel } from '../../ui/event-icon.tsx';

interface Happening {
  /** A note's key is its id. */
  readonly key: string;
  readonly atUnixMs: number;
  readonly level: EventLevel;
  readonly subject: string;
  readonly text: string;
}

/** The events, operators' actions and notes of a period in one list, oldest first. */
export function chronicleOf({ events, actions, notes }: Happenings, { fromUnixMs, toUnixMs }: Period): Happening[] {
  // An operation's beginning is both an event and an action. The action says who began it.
  const begun = new Set(actions.map(({ title, startedAtUnixMs }) => `${startedAtUnixMs} ${title}`));
  const others = events.filter(
    ({ atUnixMs, subject, level }) => level !== 'action' || !begun.has(`${atUnixMs} ${subject}`),
  );
  return [
    ...others.map(
      ({ eventId, atUnixMs, level, subject, text }): Happening => ({
        key: String(eventId),
        atUnixMs,
        level,
        subject,
        text,
      }),
    ),
    ...actions.map(({ operationId: key, startedAtUnixMs: atUnixMs, title, why, ...author }): Happening => {
      const who = sayAuthor(author);
      return { key, atUnixMs, level: 'action', subject: title, text: `by ${who}${why === null ? '' : `: ${why}`}` };
    }),
    ...notes.map(
      ({ noteId, atUnixMs, who, text }): Happening => ({
        key: noteId,
        atUnixMs,
        level: 'note',
        subject: text,
        text: `noted by ${who}`,
      }),
    ),
  ]
    .filter(({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs)
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
}
