import { formatCount } from '../../../words/format.ts';
import { KeyRowName } from './panes.tsx';

const SHOWN_KEYS = 6;

interface KeyGroup {
  /** The text after the number of keys. */
  readonly title: string;
  readonly effect: string;
  readonly count: number;
  /** The first few keys of the group. */
  readonly keys: readonly string[];
}

/** The keys of a preview in three groups, by what happens to them, with some examples. */
export function PreviewKeyGroups({ groups, testId }: { groups: readonly KeyGroup[]; testId: string }) {
  return (
    <div className="grid grid-cols-3 gap-3" data-testid={testId}>
      {groups.map(({ title, effect, count, keys }) => {
        const shown = keys.slice(0, SHOWN_KEYS);
        return (
          <div key={title} className="min-w-0 rounded-lg border border-line px-3 py-2">
            <p>
              <b className="text-lg">{formatCount(count)}</b> {title}
            </p>
            <p className="mb-1 text-xs text-dim">{effect}</p>
            {shown.map((key) => (
              <p key={key} className="flex">
                <KeyRowName text={key} />
              </p>
            ))}
            {shown.length > 0 && count > shown.length && (
              <p className="text-xs text-faint">and {formatCount(count - shown.length)} more</p>
            )}
          </div>
        );
      })}
    </div>
  );
}
