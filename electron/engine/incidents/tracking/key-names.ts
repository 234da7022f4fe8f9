/** Finds the key names in an explanation by the fields of its facts, so that a new rule need not report them. */
import {
  type IncidentExplanation,
  type IncidentFacts,
  incidentFactsSchema,
} from '../../../contract/incidents/causes.ts';
import { mapDeclaredStrings } from '../../../shared/declared-strings.ts';

/** `stored`: earlier explanations from which it has taken findings. */
export function withKeyNames(
  explanation: IncidentExplanation,
  facts: IncidentFacts,
  stored: readonly IncidentExplanation[] = [],
): IncidentExplanation {
  const known = new Set(stored.flatMap(({ keyNames = [] }) => keyNames));
  mapDeclaredStrings(incidentFactsSchema, facts, (text, kind) => {
    if (kind === 'key' && /[^/]/.test(text)) known.add(text);
    return text;
  });
  const whole = JSON.stringify(explanation);
  return { ...explanation, keyNames: [...known].filter((name) => whole.includes(JSON.stringify(name).slice(1, -1))) };
}
