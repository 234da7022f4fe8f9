/** One key: its value, its earlier versions, and buttons to edit or delete it. */
import { ChevronLeft, ChevronRight, Pencil, Trash2 } from 'lucide-react';
import { useState } from 'react';
import { formatBytes } from '../../../../cluster-node/contract/wording.ts';
import { type KeyRead, type KeyReadRequest, type KeyValue, MAX_VALUE_BYTES } from '../../../../electron/contract/kv.ts';
import { useAnswer } from '../../../live/use-answer.ts';
import { engine } from '../../../state/connection.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { CopyButton } from '../../../ui/copy-button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { IconAction } from '../../../ui/icon-action.tsx';
import { formatCount } from '../../../words/format.ts';
import { isLatest, type Reading } from './reading.ts';
import { ValueView } from './value-view.tsx';

/** Bytes of a value that are read at first. */
const AT_FIRST_BYTES = 64 * 1024;

/** A key as it was when the operator chose to edit or delete it. */
export interface SeenKey {
  readonly key: string;
  readonly seen: KeyValue;
}

export function KeyDetail(props: {
  clusterId: string;
  /** In the notation of contract/key-text.ts. */
  name: string;
  reading: Reading;
  /** A change reads the key again. */
  occasion: number;
  onEdit: (key: SeenKey) => void;
  onDelete: (key: SeenKey) => void;
}) {
  const { clusterId, name, reading } = props;
  const [isWhole, setWhole] = useState(false);
  /** Earlier revisions that were opened, the oldest last. */
  const [back, setBack] = useState<readonly number[]>([]);
  const revision = back.at(-1) ?? reading.revision;
  const request: KeyReadRequest = {
    clusterId,
    key: name,
    asKnownBy: reading.asKnownBy,
    revision,
    valueBytesUpTo: isWhole ? MAX_VALUE_BYTES : AT_FIRST_BYTES,
  };
  const { value: answer, last, failure, isAsking } = useAnswer(request, readKey, String(props.occasion));
  const shown = failure === null ? ((answer ?? last)?.found ?? null) : null;
  const isCut = shown !== null && !isWhole && shown.valueBytes > AT_FIRST_BYTES;
  const mayChange = shown !== null && !isAsking && back.length === 0 && isLatest(reading);
  return (
    <section aria-label={`Key ${name}`} className="flex min-h-0 flex-1 flex-col gap-3 p-4" data-testid="key-detail">
      <header className="flex items-start gap-1.5">
        <h2 className="mt-1 mr-auto min-w-0 font-mono text-sm font-semibold [overflow-wrap:anywhere]">{name}</h2>
        <CopyButton label="Copy the key" text={name} />
        <Button
          needsEngine
          size="sm"
          disabled={!mayChange || isCut}
          onClick={() => shown && props.onEdit({ key: name, seen: shown })}
        >
          <Pencil aria-hidden className="size-3.5" /> Edit
        </Button>
        <Button
          needsEngine
          size="sm"
          look="danger"
          disabled={!mayChange}
          onClick={() => shown && props.onDelete({ key: name, seen: shown })}
        >
          <Trash2 aria-hidden className="size-3.5" /> Delete
        </Button>
      </header>
      {failure !== null && <FailureNote failure={failure} />}
      {answer === null && last === null && failure === null && <Busy>Reading…</Busy>}
      {answer !== null && answer.found === null && (
        <p className="text-dim">This key does not exist at revision {formatCount(answer.revision)}.</p>
      )}
      <div className="flex flex-wrap items-end justify-between gap-x-6 gap-y-1.5">
        {shown !== null && <Facts found={shown} />}
        <Versions
          found={shown}
          stepsBack={back.length}
          onOlder={(from) => setBack([...back, from.modRevision - 1])}
          onNewer={() => setBack(back.slice(0, -1))}
        />
      </div>
      {isCut && (
        <p className="flex items-center gap-2 text-dim">
          The first {formatBytes(AT_FIRST_BYTES)} of {formatBytes(shown.valueBytes)}. Show all of it to edit it.
          <Button size="sm" needsEngine onClick={() => setWhole(true)}>
            Show all
          </Button>
        </p>
      )}
      {shown !== null && <ValueView value={shown.value} isCut={isCut} className="flex-1" />}
    </section>
  );
}

function Facts({ found }: { found: KeyValue }) {
  const facts = [
    ['size', formatBytes(found.valueBytes)],
    ['written at revision', formatCount(found.modRevision)],
    ['created at revision', formatCount(found.createRevision)],
    ...(found.lease === null ? [] : [['deleted with lease', found.lease] as const]),
  ] as const;
  return (
    <dl className="flex flex-wrap gap-x-6 gap-y-1.5">
      {facts.map(([term, value]) => (
        <div key={term}>
          <dt className="text-xs text-faint">{term}</dt>
          <dd className="font-medium">{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Buttons for earlier and later versions of the key, as far as the history goes back. */
function Versions(props: {
  found: KeyValue | null;
  stepsBack: number;
  onOlder: (from: KeyValue) => void;
  onNewer: () => void;
}) {
  const { found, stepsBack } = props;
  if (found === null && stepsBack === 0) return null;
  return (
    <div className="flex items-center gap-1">
      <IconAction
        label="Older version"
        needsEngine
        disabled={found === null || found.version === 1}
        onClick={() => found && props.onOlder(found)}
      >
        <ChevronLeft aria-hidden className="size-4" />
      </IconAction>
      <span aria-live="polite" data-testid="key-version">
        {found === null ? 'Version unknown' : `Version ${formatCount(found.version)}`}
        {stepsBack > 0 && <span className="text-warn"> · not the latest</span>}
      </span>
      <IconAction label="Newer version" needsEngine disabled={stepsBack === 0} onClick={props.onNewer}>
        <ChevronRight aria-hidden className="size-4" />
      </IconAction>
    </div>
  );
}

export async function readKey(request: KeyReadRequest): Promise<KeyRead> {
  return engine().kv.get(request);
}
