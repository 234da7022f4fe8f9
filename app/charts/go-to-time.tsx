import { type SubmitEvent, useState } from 'react';
import { cn } from '../ui/class-names.ts';
import { parseMoment } from '../words/moment.ts';

const FORMS = 'Type 14:02, 2026-01-31 14:02 or -10m';

/** A field for a time. A time without a date is the last such time before `now()`. */
export function GoToTime({ now, onMoment }: { now: () => number; onMoment: (unixMs: number) => void }) {
  const [text, setText] = useState('');
  const [isWrong, setWrong] = useState(false);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const moment = parseMoment(text, now()) ?? 0;
    setWrong(moment <= 0);
    if (moment > 0) onMoment(moment);
  };
  return (
    <form onSubmit={submit} className="flex items-center gap-2 text-xs">
      <input
        aria-label="Go to time"
        aria-invalid={isWrong}
        placeholder="Go to time"
        title={FORMS}
        autoComplete="off"
        value={text}
        onChange={(event) => setText(event.target.value)}
        className={cn(
          'h-7 w-24 rounded-md border border-edge bg-bg px-2 placeholder:text-faint',
          isWrong && 'border-bad',
        )}
      />
      {isWrong && (
        <span role="alert" className="text-bad">
          {FORMS}
        </span>
      )}
    </form>
  );
}
