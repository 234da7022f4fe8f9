import { expect, it } from 'vitest';
import { summarizeHostChecks } from './check-hosts-dialog.tsx';

type Verdict = ReturnType<typeof summarizeHostChecks>['verdict'];

const checked = (swap: readonly Verdict[], link: Verdict = 'pass') =>
  summarizeHostChecks({
    hosts: swap.map((verdict, at) => ({ host: { name: `db${at + 1}` }, items: [{ check: 'swap', verdict }] })),
    links: [{ verdict: link }],
  });

it('the host check summary says "Ready" only if every check passed', () => {
  expect(checked(['pass', 'pass']).headline).toBe('Ready for a cluster.');
  expect(checked(['pass', 'unknown'])).toMatchObject({
    verdict: 'unknown',
    detail: 'Could not be checked: swap on db2.',
  });
  expect(checked(['warn', 'warn'])).toMatchObject({ verdict: 'warn', detail: 'Warnings: swap on all hosts.' });
});

it('the host check summary names the failed checks, and counts failed connections', () => {
  expect(checked(['fail', 'warn', 'fail'], 'fail')).toMatchObject({
    verdict: 'fail',
    detail: 'Fix first: swap on db1 and db3; 1 connection.',
  });
  expect(checked(['pass', 'pass'], 'fail').verdict).toBe('fail');
});
