/** Converts an incident bundle of any release to today's form. The console and the command line both read bundles. */
import * as z from 'zod';

const linkedSchema = z.looseObject({
  text: z.string(),
  link: z.looseObject({ keys: z.array(z.string()).optional() }),
});

/** Before 0.4.0, an explanation had no report, and each of its findings was a cause. */
const explanationSchema = z
  .looseObject({
    report: z.unknown().optional(),
    effect: linkedSchema.nullable(),
    causes: z.array(
      z.looseObject({ title: z.string(), evidence: z.array(linkedSchema), explains: z.boolean().default(true) }),
    ),
  })
  .transform((explanation) => {
    const { report, effect, causes } = explanation;
    const cause = causes.find(({ explains }) => explains);
    if (report !== undefined || (cause === undefined && effect === null)) return explanation;
    const linked = [...(cause?.evidence ?? []), ...(effect ? [effect] : [])];
    const derived = {
      title: cause?.title ?? 'No cause is known',
      effect: effect?.text ?? 'Not known',
      cause: cause?.title ?? 'Not known',
      figures: [],
      timeline: [],
      series: linked.flatMap(({ link }) => link.keys ?? []),
    };
    return { ...explanation, report: derived };
  });

/** A fault without a kind becomes a command, the kind whose effects Synod does not know. */
const faultSchema = z.looseObject({ kind: z.string().default('command'), nodeIds: z.array(z.string()).default([]) });

const bundleSchema = z.looseObject({ explanations: z.array(explanationSchema), faults: z.array(faultSchema) });

/** Otherwise each item of a long, wrong list gets an issue of its own, which takes gigabytes. */
export const UNTIL_FIRST_ISSUE: z.core.ParseContextInternal<z.core.$ZodIssue> = { abortEarly: true };

/** Returns damaged content unchanged, so that today's schema says what is wrong with it. */
export function migrateBundle(content: unknown): unknown {
  return bundleSchema.safeParse(content, UNTIL_FIRST_ISSUE).data ?? content;
}
