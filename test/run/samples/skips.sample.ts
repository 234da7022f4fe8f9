import { test } from 'vitest';
import { allowedSkips } from '../skips.ts';

test('has a listed reason', ({ skip }) => skip(allowedSkips.otherChromium));
test('has another reason', ({ skip }) => skip('a program is missing'));
