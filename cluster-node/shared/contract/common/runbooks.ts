/** The runbooks in `docs/runbooks`, one for each kind of failure. The console and the command line include them. */
import * as z from 'zod';

export const runbookSchema = z.enum([
  'no-quorum',
  'majority-lost',
  'site-lost',
  'clients-not-served',
  'keys-deleted',
  'certificates-expired',
  'disk-full',
  'quota-reached',
  'disk-or-host-dead',
  'host-reinstalled',
  'replicas-differ',
  'console-lost',
  'upgrade-gone-wrong',
]);
export type Runbook = z.infer<typeof runbookSchema>;

export const runbookTitles: Readonly<Record<Runbook, string>> = {
  'no-quorum': 'No quorum',
  'majority-lost': 'The majority is lost',
  'site-lost': 'The site is lost',
  'clients-not-served': 'Clients are not served',
  'keys-deleted': 'Keys were deleted by mistake',
  'certificates-expired': 'Certificates have expired',
  'disk-full': 'A disk is full',
  'quota-reached': 'The quota is reached',
  'disk-or-host-dead': 'A disk or a host is dead',
  'host-reinstalled': 'A host was reinstalled',
  'replicas-differ': 'Replicas differ',
  'console-lost': 'The console is lost',
  'upgrade-gone-wrong': 'An upgrade has gone wrong',
};
