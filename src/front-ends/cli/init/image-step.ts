// The workflow step that sets the image in manifests, and its equivalent for `--tag`, which leaves the files unchanged.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, matchesGlob, normalize, relative } from 'node:path';
import { findManifestFiles } from '../../../adapters/system/manifest-files.ts';
import { quoteShellWord } from '../../../base/util/quote.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { replaceCommitSha } from '../workflow-steps.ts';

export interface ImageEdit {
  /** The image's name in the files, without a tag. It may be a placeholder. */
  readonly name: string;
  readonly repository: string;
  /** The file arguments of a parsed `sed` command, which may be globs. */
  readonly files?: readonly string[];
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
const SED_IMAGE = /\?\)(?<name>[\w./:[\]-]+)\([^#]*#\\1(?<repository>[\w./:-]+):<sha>\\3#g" (?<files>.*)/g;

/** Splits scripts into their commands, without comments. */
export const listScriptCommands = (scripts: readonly string[]): readonly string[] =>
  scripts
    .flatMap((script) => script.replaceAll('\\\n', ' ').split(/\n|&&|; /))
    .filter((command) => !/^\s*(?:#|$)/.test(command));

/** Finds the images to which the two kinds of script above give the commit's SHA. The scripts are never run. */
export const parseImageEdits = (scripts: readonly string[]): readonly ImageEdit[] => {
  const edits: ImageEdit[] = [];
  for (const command of listScriptCommands(scripts)) {
    const pattern = command.includes('kustomize edit set image') ? KUSTOMIZE_IMAGE : SED_IMAGE;
    for (const { groups = {} } of replaceCommitSha(command, '<sha>').matchAll(pattern)) {
      const { repository = '', name = repository, files = '' } = groups;
      const paths = (files.match(/'[^']*'|"[^"]*"|\S+/g) ?? []).map((word) => word.replace(/^['"]|['"]$/g, ''));
      edits.push({ name: name.replaceAll('[.]', '.'), repository, files: paths });
    }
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
  const unusedEdits = new Set(edits);
  const writeCopy = (name: string, text: string): void => {
    const folder = join(root, String(copies.length));
    mkdirSync(folder);
    writeFileSync(join(folder, name), text);
    copies.push(join(folder, name));
  };
  for (const path of paths) {
    const entry = findManifestFiles({ workspace, tempFolder: null }, path);
    if (entry.kind === 'refused') return problem(`${path} ${entry.why}`);
    if (entry.kind === 'kustomization') {
      // Kustomize rejects an absolute path in `resources`.
      writeCopy('kustomization.yaml', buildOverlay(join('..', relative(root, entry.folder)), edits, tag));
      unusedEdits.clear();
      continue;
    }
    for (const file of entry.files) {
      let { text } = file;
      const fileEdits = edits.filter(({ files }) => files?.some((glob) => matchesGlob(file.path, normalize(glob))));
      for (const edit of fileEdits) unusedEdits.delete(edit);
      for (const { name, repository } of fileEdits)
        text = text.replace(new RegExp(buildImageFieldPattern(name), 'gm'), `$01${repository}:${tag}$3`);
      writeCopy(basename(file.path), text);
    }
  }
  // Releasing the files without the edit would restore the old tag that they have.
  const [unused] = unusedEdits;
  if (unused !== undefined)
    return problem(`Cannot tell in which files the workflow sets ${unused.name}. Use --apply instead of --tag`);
  return ok(copies);
};
