/** Replaces the strings of a value according to the kinds that its schema declares. */
import * as z from 'zod';
import { type StringKind, stringKindOf } from '../../cluster-node/shared/contract/common/string-kinds.ts';

export const WITHHELD = '[withheld]';

type Schema = z.core.$ZodType;
type Replace = (text: string, kind: StringKind) => string;

/**
 * Returns a copy in which `replace` has seen each declared string, and every other string is withheld. The value need
 * not match the schema: a damaged file is worth showing, and a later release may have added fields.
 */
export function mapDeclaredStrings<Value>(schema: z.ZodType<Value>, value: Value, replace: Replace): Value {
  return mapValue(schema, value, replace) as Value;
}

function mapValue(schema: Schema | undefined, value: unknown, replace: Replace): unknown {
  if (typeof value === 'string') return schema ? mapString(schema, value, replace) : WITHHELD;
  if (typeof value !== 'object' || value === null) return value;
  const def = schema && definitionOf(schema);
  if (def && 'innerType' in def) return mapValue(def.innerType, value, replace);
  if (def?.type === 'pipe') return mapValue(def.in, value, replace);
  if (def?.type === 'union') return mapValue(optionFor(def, value), value, replace);
  if (Array.isArray(value)) {
    const element = def?.type === 'array' ? def.element : undefined;
    // Most of a bundle is samples, which have only numbers.
    if (element && hasOnlyFixedValues(element)) return value;
    return value.map((item) => mapValue(element, item, replace));
  }
  if (def && def.type !== 'object' && def.type !== 'record') return WITHHELD;
  const copy: Record<string, unknown> = {};
  for (const [key, item] of Object.entries(value)) {
    if (def?.type === 'record')
      copy[mapString(def.keyType, key, replace) ?? WITHHELD] = mapValue(def.valueType, item, replace);
    else copy[key] = mapValue(def?.shape[key], item, replace);
  }
  return copy;
}

/** undefined: the string is withheld, and its schema would reject the placeholder. */
function mapString(schema: Schema, text: string, replace: Replace): string | undefined {
  const kind = stringKindOf(schema);
  if (kind !== undefined) return replace(text, kind);
  const def = definitionOf(schema);
  if ('innerType' in def) return mapString(def.innerType, text, replace);
  if (def.type === 'pipe') return mapString(def.in, text, replace);
  const option = def.type === 'union' ? optionFor(def, text) : undefined;
  if (option) return mapString(option, text, replace);
  if (def.type === 'enum' || def.type === 'literal') return schema._zod.values?.has(text) ? text : WITHHELD;
  return z.safeParse(schema, WITHHELD).success ? WITHHELD : undefined;
}

const definitionOf = (schema: Schema) => (schema as z.core.$ZodTypes)._zod.def;

function optionFor(def: z.core.$ZodUnionDef, value: unknown): Schema | undefined {
  const field = 'discriminator' in def ? String(def.discriminator) : null;
  if (field === null) return def.options.find((option) => z.safeParse(option, value).success);
  const tag = (value as Record<string, z.core.util.Primitive>)[field];
  return def.options.find((option) => option._zod.propValues?.[field]?.has(tag));
}

const fixed = new WeakMap<Schema, boolean>();

/** Whether the schema allows nothing but numbers, booleans and words from fixed lists. */
function hasOnlyFixedValues(schema: Schema): boolean {
  const known = fixed.get(schema);
  if (known !== undefined) return known;
  const def = definitionOf(schema);
  const isFixed =
    partsOf(def)?.every(hasOnlyFixedValues) ?? ['number', 'boolean', 'enum', 'literal'].includes(def.type);
  fixed.set(schema, isFixed);
  return isFixed;
}

function partsOf(def: ReturnType<typeof definitionOf>): readonly Schema[] | undefined {
  if ('innerType' in def) return [def.innerType];
  if (def.type === 'array') return [def.element];
  return def.type === 'object' ? Object.values(def.shape) : undefined;
}
