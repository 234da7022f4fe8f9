import { GitCompareArrows } from 'lucide-react';
import type { KeyVersion } from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import type { RevisionStamp } from '../../../../../cluster-node/shared/contract/clients/stamp.ts';
import { formatBytes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  stampAuthorText,
  NOT_RECORDED_LABEL,
  stampReasonText,
} from '../../../../../electron/contract/keys/change-list.ts';
import { Button } from '../../../../ui/button.tsx';
import { cn } from '../../../../ui/class-names.ts';
import { ScrollRegion } from '../../../../ui/scroll-region.tsx';
import { formatCount, formatTimestamp } from '../../../../words/format.ts';

/** The versions of a key, newest first. One is shown, and any other can be compared with it. */
export function KeyVersionList(props: {
  versions: readonly KeyVersion[];
  shown: KeyVersion;
  compared: KeyVersion | undefined;
  hasMore: boolean;
  /** null: no more can be listed. */
  onMore: (() => void) | null;
  onShow: (version: KeyVersion) => void;
  onCompare: (version: KeyVersion) => void;
}) {
  const { versions, shown, compared, hasMore, onMore } = props;
  const isCompacted = !hasMore && versions.at(-1)?.version !== 1;
  return (
    <div className="flex min-h-0 w-52 flex-col gap-2 min-[1600px]:w-72">
      <h3 className="flex h-7 shrink-0 items-center text-xs font-semibold text-dim">History</h3>
      <ScrollRegion label="History of the key" className="min-h-0 overflow-y-auto -outline-offset-2">
        <ol className="grid gap-0.5" data-testid="key-versions">
          {versions.map((one) => (
            <li
              key={one.revision}
              className={cn(
                'flex items-center rounded-md [contain-intrinsic-size:auto_68px] [content-visibility:auto]',
                one === shown && 'bg-accentwash ring-1 ring-accent ring-inset',
                one === compared && 'bg-raise ring-1 ring-edge ring-inset',
              )}
            >
              {one.version === 0 ? (
                <p className="min-w-0 px-2 py-1 text-xs text-faint">
                  deleted at revision {formatCount(one.revision)}
                  <Made stamp={one.stamp} />
                </p>
              ) : (
                <button
                  type="button"
                  aria-pressed={one === shown}
                  className="min-w-0 flex-1 rounded-md px-2 py-0.5 text-left -outline-offset-2"
                  onClick={() => props.onShow(one)}
                >
                  <span className="block truncate text-xs font-medium">revision {formatCount(one.revision)}</span>
                  <span className="block truncate text-xs text-dim">
                    version {formatCount(one.version)} · {formatBytes(one.valueBytes)}
                  </span>
                  <Made stamp={one.stamp} />
                </button>
              )}
              {one.version > 0 && one !== shown && (
                <Button
                  variant="ghost"
                  size="icon"
                  className="-outline-offset-2"
                  title="Compare with the version that is shown"
                  aria-label={`Compare with revision ${formatCount(one.revision)}`}
                  onClick={() => props.onCompare(one)}
                >
                  <GitCompareArrows aria-hidden className="size-3.5" />
                </Button>
              )}
            </li>
          ))}
        </ol>
        {hasMore && onMore !== null && (
          <Button size="sm" variant="ghost" needsEngine onClick={onMore}>
            Older versions
          </Button>
        )}
        {hasMore && onMore === null && (
          <p className="px-2 py-1 text-xs text-faint">
            To see older versions, enter an earlier revision in “At revision”.
          </p>
        )}
        {isCompacted && <p className="px-2 py-1 text-xs text-faint">Older versions were compacted.</p>}
      </ScrollRegion>
    </div>
  );
}

/** When a version was made, by whom, and why. */
function Made({ stamp }: { stamp: RevisionStamp | null }) {
  if (stamp === null) return <span className="block text-xs text-faint">time and author {NOT_RECORDED_LABEL}</span>;
  const why = stampReasonText(stamp);
  return (
    <span className="block text-xs text-dim [overflow-wrap:anywhere]">
      {formatTimestamp(stamp.atUnixMs)}
      <span className="block">{stampAuthorText(stamp)}</span>
      {why !== '' && (
        <q className="line-clamp-2" title={why}>
          {why}
        </q>
      )}
    </span>
  );
}
