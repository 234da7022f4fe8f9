import { useState } from 'react';

/** Reports a field's problem, if `problem` is a string. Returns null, so that `parse` can reject and return in one statement. */
export type RejectField<Values> = (name: keyof Values, problem: string | null | undefined) => null;

/** The part of a form that a group of fields needs. A form with further fields fits too. */
export interface FormFields<Values> {
  readonly values: Values;
  readonly set: (changes: Partial<Values>) => void;
  /** The properties of a `TextField`, `TextAreaField` or `SelectField`. */
  readonly field: (name: keyof Values) => {
    value: string;
    problem: string | undefined;
    onChange: (event: { target: { value: string } }) => void;
  };
}

/** The fields whose spaces count: secrets, and keys of the database. All others are trimmed. */
const VERBATIM = new Set(['password', 'passphrase', 'again', 'key', 'end', 'prefix', 'patterns']);

/** The state of a form. `order` is what `parse` makes of the `trimmed` values, or null while it rejects a field. */
export function useForm<Values extends object, Order = never>(
  initial: Values | (() => Values),
  parse?: (values: Values, reject: RejectField<Values>) => Order | null,
) {
  const [values, setValues] = useState(initial);
  const problems = new Map<keyof Values, string>();
  const trimmed = { ...values };
  for (const [name, value] of Object.entries(values))
    if (typeof value === 'string' && !VERBATIM.has(name)) Object.assign(trimmed, { [name]: value.trim() });
  const parsed = parse?.(trimmed, (name, problem) => {
    if (problem != null && !problems.has(name)) problems.set(name, problem);
    return null;
  });
  const setter = (name: keyof Values) => (value: unknown) => setValues((old) => ({ ...old, [name]: value }));
  const fields: FormFields<Values> = {
    values,
    set: (changes) => setValues((old) => ({ ...old, ...changes })),
    field: (name) => ({
      value: String(values[name] ?? ''),
      problem: problems.get(name),
      onChange: (event) => setter(name)(event.target.value),
    }),
  };
  return {
    ...fields,
    trimmed,
    order: problems.size === 0 ? (parsed ?? null) : null,
    /** The properties of a `CheckboxField`. */
    check: (name: keyof Values) => ({ checked: values[name] === true, onChange: setter(name) }),
    /** The properties of a `SegmentedControl`, or of another control that reports its value instead of an event. */
    choice: <Name extends keyof Values>(name: Name) => ({
      value: values[name],
      onChange: (value: Values[Name]) => setter(name)(value),
    }),
  };
}
