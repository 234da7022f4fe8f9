import { cn } from './class-names.ts';

const ROW = 'inline-flex w-fit flex-wrap rounded-md border border-line bg-raise p-0.5';
const segment = (isSelected: boolean) =>
  cn(
    'rounded px-2 py-0.5 text-xs text-dim hover:text-text',
    isSelected && 'bg-panel font-medium text-text shadow-sm ring-1 shadow-black/20 ring-edge',
  );

/** The sections of a tab, each with an address. */
export function SubTabs(props: {
  label: string;
  tabs: readonly { href: string; label: string; isCurrent: boolean }[];
}) {
  return (
    <nav aria-label={props.label} className={ROW}>
      {props.tabs.map(({ href, label, isCurrent }) => (
        <a key={label} href={href} aria-current={isCurrent ? 'page' : undefined} className={segment(isCurrent)}>
          {label}
        </a>
      ))}
    </nav>
  );
}

/** A row of buttons of which one is selected. */
export function SegmentedControl<T extends string | number>(props: {
  label: string;
  value: T;
  options: readonly { value: T; label: string }[];
  onChange: (value: T) => void;
}) {
  return (
    <fieldset aria-label={props.label} className={ROW}>
      {props.options.map((option) => (
        <button
          key={option.value}
          type="button"
          aria-pressed={option.value === props.value}
          onClick={() => props.onChange(option.value)}
          className={segment(option.value === props.value)}
        >
          {option.label}
        </button>
      ))}
    </fieldset>
  );
}
