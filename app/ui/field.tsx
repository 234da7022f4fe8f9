import { type ComponentProps, type ReactNode, useId } from 'react';
import { cn } from './class-names.ts';

const box =
  'h-8 w-full rounded-md border border-edge bg-bg px-2.5 text-sm text-text placeholder:text-faint disabled:opacity-50';
const fileBox = 'px-0 file:mr-3 file:h-full file:bg-raise file:px-3 file:font-medium';

interface FieldFrame {
  readonly label: string;
  /** Shown below the field. */
  readonly hint?: ReactNode;
  /** Replaces the hint. Screen readers read it with the field. */
  readonly problem?: string | null | undefined;
  readonly className?: string | undefined;
}

/** Attributes that connect a field with its label and the note below it. */
type Ties = Pick<ComponentProps<'input'>, 'id' | 'aria-invalid' | 'aria-describedby'>;

function Framed({ label, hint, problem, className, children }: FieldFrame & { children: (ties: Ties) => ReactNode }) {
  const id = useId();
  const note = problem ?? hint;
  const isWrong = problem != null;
  return (
    <div className={cn('min-w-0', className)}>
      <label htmlFor={id} className="mb-1 block text-xs font-medium text-dim">
        {label}
      </label>
      {children({ id, 'aria-invalid': isWrong, 'aria-describedby': note == null ? undefined : `${id}-note` })}
      {note != null && (
        <p id={`${id}-note`} className={cn('mt-1 text-xs', isWrong ? 'text-bad' : 'text-faint')}>
          {note}
        </p>
      )}
    </div>
  );
}

export function TextField({ label, hint, problem, className, ...input }: ComponentProps<'input'> & FieldFrame) {
  return (
    <Framed {...{ label, hint, problem, className }}>
      {(ties) => (
        <input
          className={cn(box, input.type === 'file' && fileBox, problem != null && 'border-bad')}
          autoComplete="off"
          spellCheck={false}
          {...ties}
          {...input}
        />
      )}
    </Framed>
  );
}

/** A field for several lines of text. */
export function TextAreaField({ label, hint, problem, className, ...area }: ComponentProps<'textarea'> & FieldFrame) {
  return (
    <Framed {...{ label, hint, problem, className }}>
      {(ties) => (
        <textarea
          className={cn(box, 'h-64 resize-y py-2 font-mono text-xs leading-relaxed', problem != null && 'border-bad')}
          autoComplete="off"
          spellCheck={false}
          {...ties}
          {...area}
        />
      )}
    </Framed>
  );
}

export function SelectField({
  label,
  hint,
  problem,
  options,
  className,
  ...select
}: ComponentProps<'select'> & FieldFrame & { options: readonly { value: string; label: string; group?: string }[] }) {
  const groups = Array.from(
    Map.groupBy(options, ({ group }) => group),
    ([group, some]) => {
      const items = some.map((option) => (
        <option key={option.value} value={option.value}>
          {option.label}
        </option>
      ));
      return group === undefined ? (
        items
      ) : (
        <optgroup key={group} label={group}>
          {items}
        </optgroup>
      );
    },
  );
  return (
    <Framed {...{ label, hint, problem, className }}>
      {(ties) => (
        <select className={box} {...ties} {...select}>
          {groups}
        </select>
      )}
    </Framed>
  );
}
