/** A choice in a toolbar. Its options must explain themselves, because the label is only read out. */
export function InlineSelect<T extends string>(props: {
  label: string;
  value: T;
  options: readonly { value: T; label: string }[];
  onChange: (value: T) => void;
}) {
  return (
    <select
      aria-label={props.label}
      className="name h-7 rounded-md border border-line bg-panel px-1.5 text-text"
      value={props.value}
      onChange={(event) => props.onChange(event.target.value as T)}
    >
      {props.options.map(({ value, label }) => (
        <option key={value} value={value}>
          {label}
        </option>
      ))}
    </select>
  );
}
