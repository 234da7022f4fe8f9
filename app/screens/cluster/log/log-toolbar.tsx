import { ArrowRightToLine } from 'lucide-react';
import { useState } from 'react';
import { Button } from '../../../ui/button.tsx';
import { Form } from '../../../ui/form.tsx';
import { paxosTermTooltips } from '../../../words/etcd-names.ts';
import { formatCount } from '../../../words/format.ts';
import type { PaxosLogLandmark } from './positions.ts';

/** Buttons and a field to jump within the log. */
export function PaxosLogToolbar(props: {
  places: readonly PaxosLogLandmark[];
  newest: number;
  follows: boolean;
  onFollow: () => void;
  onGo: (slot: number) => void;
}) {
  const { places, newest, follows, onFollow, onGo } = props;
  return (
    <div className="flex flex-wrap items-center gap-2">
      <GoToSlot newest={newest} onGo={onGo} />
      {places.map(({ name, slot, of, text }) => (
        <Button
          key={name}
          size="sm"
          disabled={slot === null}
          onClick={() => slot !== null && onGo(slot)}
          title={
            of === null
              ? slot === null
                ? undefined
                : paxosTermTooltips.chosen
              : `lowest slot number, reported by ${of}`
          }
        >
          {name} <span className="font-normal text-faint">{text}</span>
        </Button>
      ))}
      <Button
        size="sm"
        aria-pressed={follows}
        variant={follows ? 'primary' : 'plain'}
        onClick={onFollow}
        data-testid="follow-log"
      >
        <ArrowRightToLine aria-hidden className="size-3.5" />
        Follow new slots
      </Button>
    </div>
  );
}

function GoToSlot({ newest, onGo }: { newest: number; onGo: (slot: number) => void }) {
  const [text, setText] = useState('');
  const slot = Number(text.replaceAll(/[\s,.'_]/g, ''));
  const isSlot = text !== '' && Number.isSafeInteger(slot) && slot >= 1 && slot <= newest;
  const go = () => {
    if (isSlot) onGo(slot);
  };
  return (
    <Form onSubmit={go} className="flex items-center gap-1.5">
      <input
        aria-label="Go to slot"
        placeholder="Go to slot…"
        title={paxosTermTooltips.slot}
        inputMode="numeric"
        value={text}
        onChange={(event) => setText(event.target.value)}
        aria-invalid={text !== '' && !isSlot}
        className="h-7 w-32 rounded-md border border-edge bg-bg px-2 text-xs placeholder:text-faint aria-invalid:border-bad"
        data-testid="go-to-slot"
      />
      {text !== '' && !isSlot && <span className="text-xs text-bad">1 to {formatCount(newest)}</span>}
    </Form>
  );
}
