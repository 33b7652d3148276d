import { expect, test } from 'vitest';
import { readRepositoryFile } from '../../scripts/sources.ts';

const listPackages = (file: string): string[] =>
  JSON.parse(readRepositoryFile(file)).components.map(({ name }: { name: string }) => name);
const SBOMS = ['dist/action.cdx.json', 'dist/cli/cli.cdx.json'] as const;

test.each(SBOMS)('%s lists direct and indirect dependencies but no tool, and a release attaches it', (file) => {
  expect(listPackages(file)).toEqual(expect.arrayContaining(['@kubernetes/client-node', 'yaml', 'undici', 'js-yaml']));
  expect(listPackages(file)).not.toContain('vitest');
  expect(readRepositoryFile('.github/workflows/release.yml')).toMatch(new RegExp(`gh release create .* ${file} `));
});

test.each(['@clack/prompts', 'commander', 'log-update'])('only the CLI bundles %s', (name) => {
  expect(SBOMS.map((file) => listPackages(file).includes(name))).toEqual([false, true]);
});
