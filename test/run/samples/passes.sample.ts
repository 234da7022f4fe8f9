import { expect, test } from 'vitest';

test('passes', () => expect(process.pid).toBeGreaterThan(0));
