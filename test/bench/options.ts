/** Options that several suites take. */

export function parseCount(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} ${text}: a whole number above zero is expected`);
  return Number(text);
}

export function parsePositive(option: string, text: string): number {
  if (!(Number(text) > 0)) throw new Error(`--${option} ${text}: a number above zero is expected`);
  return Number(text);
}

export const parseScale = (text: string): number => parsePositive('scale', text);

/** Applies `--only` or a similar option, and keeps the order of `rows`. */
export function selectRows<Row extends { readonly name: string }>(
  rows: readonly Row[],
  only?: string,
  option = 'only',
): Row[] {
  const names = rows.map(({ name }) => name);
  const selected = only?.split(',') ?? names;
  const unknown = selected.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new Error(`--${option} ${unknown}: the ${option === 'only' ? 'rows' : option} are ${names.join(', ')}`);
  return rows.filter(({ name }) => selected.includes(name));
}
