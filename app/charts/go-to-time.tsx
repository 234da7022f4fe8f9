import { useState } from 'react';
import { cn } from '../ui/class-names.ts';
import { Form } from '../ui/form.tsx';
import { parseTypedTime } from '../words/format.ts';

/** A field for a time. A time without a date is the last such time before `now()`. */
export function GoToTimeField(props: {
  label: string;
  now: () => number;
  onTime: (unixMs: number) => void;
  className?: string;
}) {
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | null>(null);
  const submit = () => {
    const time = parseTypedTime(text, props.now());
    if (typeof time !== 'number') setProblem(time.message);
    else if (time === 0) setProblem('the history does not go back that far');
    else if (time > props.now()) setProblem('the history ends before that time');
    else props.onTime(time);
  };
  return (
    <Form onSubmit={submit} className="flex items-center gap-2 text-xs">
      <input
        aria-label={props.label}
        aria-invalid={problem !== null}
        placeholder="Go to time"
        title="For example, 14:02, yesterday 14:02, 2026-01-31 14:02 UTC or -1h30m"
        autoComplete="off"
        value={text}
        onChange={(event) => {
          setText(event.target.value);
          setProblem(null);
        }}
        className={cn(
          'h-7 w-24 rounded-md border border-edge bg-bg px-2 placeholder:text-faint',
          problem !== null && 'border-bad',
          props.className,
        )}
      />
      {problem !== null && (
        <span role="alert" className="text-bad">
          {problem}
        </span>
      )}
    </Form>
  );
}
