// The workflow step that sets the image in manifests, and its equivalent for `--tag`, which leaves the files unchanged.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { findManifestFiles } from '../../system/manifest-files.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { replaceCommitSha } from '../workflow-steps.ts';
import { quoteShellWord } from './shell.ts';

export interface ImageEdit {
  /** The image's name in the files, without a tag. It may be a placeholder. */
  readonly name: string;
  readonly repository: string;
}

/** Only names of these characters are written into a script. */
export const isPlainImageName = (name: string): boolean => /^\w[\w./:-]*$/.test(name);

/** Matches an `image` field in YAML or JSON. The pattern means the same to `sed -E` and to JavaScript. */
const buildImageFieldPattern = (name: string): string =>
  `(image.?: *[^ a-z0-9]?)${name.replaceAll('.', '[.]')}([:@][A-Za-z0-9_.:@-]+)?([^A-Za-z0-9_./:@$<{-]|$)`;

export const hasImageField = (text: string, name: string): boolean =>
  new RegExp(buildImageFieldPattern(name), 'm').test(text);

export const formatKustomizeImageScript = (edits: readonly ImageEdit[]): string => {
  const images = edits.map(({ name, repository }) => (name === repository ? name : `${name}=${repository}`));
  return `kustomize edit set image ${images.map((image) => `"${image}:$GITHUB_SHA"`).join(' ')}`;
};

export const formatSedImageScript = ({ name, repository }: ImageEdit, files: readonly string[]): string =>
  `sed -i -E "s#${buildImageFieldPattern(name)}#\\1${repository}:$GITHUB_SHA\\3#g" ${files.map(quoteShellWord).join(' ')}`;

const KUSTOMIZE_IMAGE = /[\s"'](?:(?<name>[\w./:-]+)=)?(?<repository>[\w./:-]+):<sha>(?=[\s"']|$)/g;
const SED_IMAGE = /\?\)(?<name>[\w./:[\]-]+)\([^#]*#\\1(?<repository>[\w./:-]+):<sha>\\3#/g;

/** Finds the images to which the two kinds of script above give the commit's SHA. The scripts are never run. */
export const parseImageEdits = (scripts: readonly string[]): readonly ImageEdit[] => {
  const edits: ImageEdit[] = [];
  for (const line of replaceCommitSha(scripts.join('\n'), '<sha>').replaceAll('\\\n', ' ').split('\n')) {
    const pattern = line.includes('kustomize edit set image') ? KUSTOMIZE_IMAGE : SED_IMAGE;
    for (const { groups: { repository = '', name = repository } = {} } of line.matchAll(pattern))
      edits.push({ name: name.replaceAll('[.]', '.'), repository });
  }
  return edits.filter(({ name }) => isPlainImageName(name));
};

const buildOverlay = (base: string, edits: readonly ImageEdit[], tag: string): string => {
  const [newTag, digest] = tag.split('@');
  // The base may or may not have replaced a placeholder with the repository.
  const images = edits.flatMap(({ name, repository }) =>
    [...new Set([name, repository])].map((oldName) => ({ name: oldName, newName: repository, newTag, digest })),
  );
  return JSON.stringify({ resources: [base], images });
};

/**
 * Returns the paths to release in place of `paths`: an overlay for a kustomization, and copies of other files. They are
 * in a private folder, which is removed when the process ends.
 */
export const writeManifestsWithTag = (
  workspace: string,
  paths: readonly string[],
  edits: readonly ImageEdit[],
  tag: string,
): Result<readonly string[], string> => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'canary-rollout-')));
  process.once('exit', () => rmSync(root, { recursive: true, force: true }));
  const copies: string[] = [];
  const writeCopy = (name: string, text: string): void => {
    const folder = join(root, String(copies.length));
    mkdirSync(folder);
    writeFileSync(join(folder, name), text);
    copies.push(join(folder, name));
  };
  for (const path of paths) {
    const entry = findManifestFiles({ workspace, temporary: null }, path);
    if (entry.kind === 'refused') return problem(`${path} ${entry.why}`);
    if (entry.kind === 'kustomization') {
      // Kustomize rejects an absolute path in `resources`.
      writeCopy('kustomization.yaml', buildOverlay(join('..', relative(root, entry.folder)), edits, tag));
      continue;
    }
    for (const file of entry.files) {
      let { text } = file;
      for (const { name, repository } of edits)
        text = text.replace(new RegExp(buildImageFieldPattern(name), 'gm'), `$01${repository}:${tag}$3`);
      writeCopy(basename(file.path), text);
    }
  }
  return ok(copies);
};
