import { type ReactNode, useId } from 'react';
import { cn } from './class-names.ts';

/** A labelled checkbox with an explanation. */
export function CheckboxField(props: {
  label: ReactNode;
  hint?: ReactNode;
  checked: boolean;
  disabled?: boolean;
  onChange: (checked: boolean) => void;
  className?: string;
}) {
  const id = useId();
  return (
    <div className={cn('flex gap-2', props.className)}>
      <input
        id={id}
        type="checkbox"
        className="mt-0.5 size-4 shrink-0 accent-accent"
        checked={props.checked}
        disabled={props.disabled}
        aria-describedby={props.hint === undefined ? undefined : `${id}-hint`}
        onChange={(event) => props.onChange(event.target.checked)}
      />
      <div className="min-w-0">
        <label htmlFor={id} className={cn(props.disabled === true && 'text-faint')}>
          {props.label}
        </label>
        {props.hint !== undefined && (
          <p id={`${id}-hint`} className="text-xs text-faint">
            {props.hint}
          </p>
        )}
      </div>
    </div>
  );
}
