import { test } from 'vitest';

test('needs a program', ({ skip }) => skip('a program is missing'));
