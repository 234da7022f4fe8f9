/** Builds the renderer into `dist/app`: relative addresses (it is opened from a file or a server) and nothing inline (CSP). */
import { fileURLToPath } from 'node:url';
import tailwindcss from '@tailwindcss/vite';
import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';

export default defineConfig(({ command }) => ({
  root: fileURLToPath(new URL('.', import.meta.url)),
  base: './',
  plugins: [react(command === 'build' ? { jsxImportSource: '#jsx' } : {}), tailwindcss()],
  resolve: { alias: { '#jsx/jsx-runtime': fileURLToPath(new URL('ui/jsx/jsx-runtime.ts', import.meta.url)) } },
  build: {
    outDir: fileURLToPath(new URL('../dist/app', import.meta.url)),
    emptyOutDir: true,
    target: 'chrome130',
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 1500,
  },
}));
