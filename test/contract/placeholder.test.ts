import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { OWNER_PLACEHOLDER, replaceOwnerPlaceholder } from '../../scripts/set-owner.ts';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';

const TRACKED_FILES: Readonly<Record<string, string>> = {
  'README.md': `Ünï\n\n\`OWNER\` is a placeholder. <!-- placeholder -->\n\nuses: ${OWNER_PLACEHOLDER}@v1, ${OWNER_PLACEHOLDER}@v1\n`,
  'docs/api.md': 'gh api repos/OWNER/REPO, where `OWNER` is yours\n',
  'examples/a/workflows/release.yml': `- uses: ${OWNER_PLACEHOLDER}@v1\r\n`,
  'dist/index.js': OWNER_PLACEHOLDER,
  'test/released/state.json': OWNER_PLACEHOLDER,
};

const withTempRepository = (body: (root: string, read: (file: string) => string) => void): void => {
  const root = mkdtempSync(join(tmpdir(), 'set-owner-'));
  try {
    for (const [file, text] of Object.entries(TRACKED_FILES)) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), text);
    }
    for (const args of [['init'], ['add', '.']]) execFileSync('git', args, { cwd: root, stdio: 'ignore' });
    writeFileSync(join(root, 'untracked.md'), OWNER_PLACEHOLDER);
    body(root, (file) => readFileSync(join(root, file), 'utf8'));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
};

describe('npm run set-owner', () => {
  test('set-owner replaces the placeholder in tracked files, removes its notes and changes nothing else', () =>
    withTempRepository((root, read) => {
      expect(replaceOwnerPlaceholder(root, 'my-org')).toEqual({
        changed: ['README.md', 'examples/a/workflows/release.yml'],
        toReview: ['docs/api.md'],
      });
      expect(read('README.md')).toBe('Ünï\n\nuses: my-org/canary-rollout@v1, my-org/canary-rollout@v1\n');
      expect(read('examples/a/workflows/release.yml')).toBe('- uses: my-org/canary-rollout@v1\r\n');
      expect(replaceOwnerPlaceholder(root, 'my-org').changed).toEqual([]);
    }));

  test("set-owner writes the owner in lower case in the image's name only", () =>
    withTempRepository((root, read) => {
      writeFileSync(join(root, 'README.md'), `ghcr.io/${OWNER_PLACEHOLDER}:v1 ${OWNER_PLACEHOLDER}@v1`);

      replaceOwnerPlaceholder(root, 'My-Org');

      expect(read('README.md')).toBe('ghcr.io/my-org/canary-rollout:v1 My-Org/canary-rollout@v1');
    }));

  test.each(['', 'my-org/canary-rollout', '--help', '$&'])('set-owner rejects the invalid owner %j', (owner) =>
    withTempRepository((root, read) => {
      expect(() => replaceOwnerPlaceholder(root, owner)).toThrow('is not a GitHub user or organization');
      expect(read('README.md')).toBe(TRACKED_FILES['README.md']);
    }),
  );
});

describe('docs and examples', () => {
  const texts = listRepositoryFiles('*.md', 'action.yml', '{docs,examples,.github}/**/*.{md,yml,yaml,sh}').map(
    (file) => ({
      file,
      text: readRepositoryFile(file).replaceAll('\\\n', ' '),
    }),
  );
  const listFilesMatching = (pattern: RegExp): readonly string[] =>
    texts.filter(({ text }) => pattern.test(text)).map(({ file }) => file);

  test('docs and examples name the action under a single owner, which is not `acme`', () => {
    const owners = texts.flatMap(({ text }) =>
      [...text.matchAll(/([\w-]+)\/canary-rollout@(?!sha256:)/g)].map(([, owner]) => owner),
    );

    expect([...new Set(owners)]).toHaveLength(1);
    expect(listFilesMatching(/acme\/canary-rollout/)).toEqual([]);
  });

  test('docs and examples never run kubectl on a manifest from a URL', () => {
    const byFlag = /kubectl .*\b(?:apply|create|replace)\b.* (?:-f|-k|--filename)[ =]*["']?https?:/;
    const byPipe = /\b(?:curl|wget) .*\| *kubectl/;

    expect([...listFilesMatching(byFlag), ...listFilesMatching(byPipe)]).toEqual([]);
  });
});
