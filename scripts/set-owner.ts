// `npm run set-owner -- NAME`: replaces the placeholder in the action's repository name in every tracked file.
import { execFileSync } from 'node:child_process';
import { lstatSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const REPOSITORY = 'canary-rollout';
/** The placeholder is built from parts, so that this script does not rewrite itself. */
export const OWNER_PLACEHOLDER = `OWNER/${REPOSITORY}`;
/** Unlike a repository's name, an image's must be in lower case. */
const IMAGE_PLACEHOLDER = `ghcr.io/${OWNER_PLACEHOLDER}`;
/** A Markdown line that ends with this comment only explains the placeholder, and is removed with it. */
const PLACEHOLDER_NOTE = /^.*<!-- placeholder -->\r?\n(?:\r?\n)?/gm;
/** Skips dist/, which is rebuilt instead, and test/released/, which holds the state that past releases saved. */
const SKIPPED_PATH = /^(?:dist|test\/released)\//;
const GITHUB_OWNER = /^[a-z\d][\w-]{0,38}$/i;

export interface SetOwnerResult {
  readonly changed: readonly string[];
  /** The pages that still mention `OWNER` in prose. */
  readonly toReview: readonly string[];
}

const listTrackedFiles = (root: string): readonly string[] =>
  execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8', maxBuffer: 64 * 2 ** 20 })
    .split('\0')
    .filter((file) => !SKIPPED_PATH.test(file) && lstatSync(join(root, file), { throwIfNoEntry: false })?.isFile());

export const replaceOwnerPlaceholder = (root: string, owner: string): SetOwnerResult => {
  if (!GITHUB_OWNER.test(owner))
    throw new Error(`"${owner}" is not a GitHub user or organization. Example: npm run set-owner -- my-org`);
  const [changed, toReview]: [string[], string[]] = [[], []];
  for (const file of listTrackedFiles(root)) {
    // latin1 maps each byte to one character, so that all other bytes stay as they are.
    const before = readFileSync(join(root, file), 'latin1');
    const isPage = file.endsWith('.md');
    const after = (isPage ? before.replace(PLACEHOLDER_NOTE, '') : before)
      .replaceAll(IMAGE_PLACEHOLDER, `ghcr.io/${owner.toLowerCase()}/${REPOSITORY}`)
      .replaceAll(OWNER_PLACEHOLDER, `${owner}/${REPOSITORY}`);
    if (isPage && after.includes('`OWNER`')) toReview.push(file);
    if (after === before) continue;
    writeFileSync(join(root, file), after, 'latin1');
    changed.push(file);
  }
  return { changed, toReview };
};

if (import.meta.main) {
  try {
    const { changed, toReview } = replaceOwnerPlaceholder(join(import.meta.dirname, '..'), process.argv[2] ?? '');
    console.log(`Replaced ${OWNER_PLACEHOLDER} in ${changed.length} files.`);
    if (changed.length > 0) console.log('Run `npm run format && npm run bundle`, then commit.');
    if (toReview.length > 0) console.log(`These pages still mention OWNER: ${toReview.join(', ')}`);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}
