import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { PLACEHOLDER, setOwner } from '../../scripts/set-owner.ts';
import { files, textOf } from '../../scripts/sources.ts';

const TRACKED: Readonly<Record<string, string>> = {
  'README.md': `Ünï\n\n\`OWNER\` is a placeholder. <!-- placeholder -->\n\nuses: ${PLACEHOLDER}@v1, ${PLACEHOLDER}@v1\n`,
  'docs/api.md': 'gh api repos/OWNER/REPO, where `OWNER` is yours\n',
  'examples/a/workflows/release.yml': `- uses: ${PLACEHOLDER}@v1\r\n`,
  'dist/index.js': PLACEHOLDER,
  'test/released/state.json': PLACEHOLDER,
};

const inRepository = (body: (root: string, read: (file: string) => string) => void): void => {
  const root = mkdtempSync(join(tmpdir(), 'set-owner-'));
  try {
    for (const [file, text] of Object.entries(TRACKED)) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), text);
    }
    for (const args of [['init'], ['add', '.']]) execFileSync('git', args, { cwd: root, stdio: 'ignore' });
    writeFileSync(join(root, 'untracked.md'), PLACEHOLDER);
    body(root, (file) => readFileSync(join(root, file), 'utf8'));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
};

describe('npm run set-owner', () => {
  test('replaces the placeholder in tracked files, removes its notes and changes nothing else', () =>
    inRepository((root, read) => {
      expect(setOwner(root, 'my-org')).toEqual({
        changed: ['README.md', 'examples/a/workflows/release.yml'],
        toReview: ['docs/api.md'],
      });
      expect(read('README.md')).toBe('Ünï\n\nuses: my-org/canary-rollout@v1, my-org/canary-rollout@v1\n');
      expect(read('examples/a/workflows/release.yml')).toBe('- uses: my-org/canary-rollout@v1\r\n');
      expect(setOwner(root, 'my-org').changed).toEqual([]);
    }));

  test.each(['', 'my-org/canary-rollout', '--help', '$&'])('rejects the owner %j', (owner) =>
    inRepository((root, read) => {
      expect(() => setOwner(root, owner)).toThrow('is not a GitHub user or organization');
      expect(read('README.md')).toBe(TRACKED['README.md']);
    }),
  );
});

describe('docs and examples', () => {
  const texts = files('*.md', 'action.yml', '{docs,examples,.github}/**/*.{md,yml,yaml,sh}').map((file) => ({
    file,
    text: textOf(file).replaceAll('\\\n', ' '),
  }));
  const matching = (pattern: RegExp): readonly string[] =>
    texts.filter(({ text }) => pattern.test(text)).map(({ file }) => file);

  test('name the action with one owner, which is not the example organization', () => {
    const owners = texts.flatMap(({ text }) => [...text.matchAll(/([\w-]+)\/canary-rollout@/g)].map(([, one]) => one));

    expect([...new Set(owners)]).toHaveLength(1);
    expect(matching(/acme\/canary-rollout/)).toEqual([]);
  });

  test('apply nothing from a URL', () => {
    const byFlag = /kubectl .*\b(?:apply|create|replace)\b.* (?:-f|-k|--filename)[ =]*["']?https?:/;
    const byPipe = /\b(?:curl|wget) .*\| *kubectl/;

    expect([...matching(byFlag), ...matching(byPipe)]).toEqual([]);
  });
});
