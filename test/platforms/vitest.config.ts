/** `npm run test:platforms`: outside `npm test`, because Wine takes minutes to set up. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: { include: ['test/platforms/*.platform.ts'], testTimeout: 600_000, hookTimeout: 1_800_000, maxWorkers: 1 },
});
