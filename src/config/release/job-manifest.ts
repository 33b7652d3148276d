// Reads and validates the manifest of a Job in `checks`.

import { JOB_PLACEHOLDERS } from '../../base/model/checks.ts';
import { asArray, asRecord } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import type { ConfigReader } from '../reader/fields.ts';
import { findPathVariableProblem, findWorkspacePathProblem } from '../text/path.ts';
import { createInputTree, type SourcePosition } from '../text/tree.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';
import { parseManifestObjects } from './manifest-documents.ts';

const MAX_JOB_PATH_LENGTH = 200;

const KNOWN_PLACEHOLDERS: readonly string[] = JOB_PLACEHOLDERS;

export const readJobManifestText = (
  path: string,
  place: SourcePosition,
  { readWorkspaceFile, report }: ConfigReader,
): string | null => {
  const pathError =
    path.length > MAX_JOB_PATH_LENGTH || /\p{C}/u.test(path)
      ? `\`job\` must be a file path of at most ${MAX_JOB_PATH_LENGTH} characters, such as \`k8s/smoke-test.yaml\``
      : findWorkspacePathProblem(path, 'the Job manifest');
  if (pathError !== null) {
    report(place, pathError);
    return null;
  }
  const result = readWorkspaceFile(path);
  if (result.kind === 'read') return result.text;
  const missingMessage = `The Job manifest ${quoteUserValue(path)} does not exist in the workspace. Check the path, and that the repository is checked out`;
  report(place, result.kind === 'missing' ? (findPathVariableProblem(path) ?? missingMessage) : result.why);
  return null;
};

/**
 * Escapes known placeholders in a Job manifest before parsing, because YAML would read `image: {{image}}` as a map.
 * Other braces are kept, because a test script may have its own templates.
 */
const escapeJobPlaceholders = (path: string, text: string, { warn }: ConfigReader): string =>
  text.replace(/\{\{ *((?:args\.)?[\w-]+) *\}\}/g, (placeholder, name: string, offset: number) => {
    if (KNOWN_PLACEHOLDERS.includes(name)) return `⟦⟦${placeholder.slice(2, -2)}⟧⟧`;
    const closestName = findClosestName(name, KNOWN_PLACEHOLDERS);
    const { line } = createInputTree(path, text).locateOffset(offset);
    if (closestName !== null)
      warn(
        'job-placeholder-unknown',
        `${path}:${line ?? 1}: Unknown placeholder ${quoteUserValue(placeholder)}. Did you mean \`{{${closestName}}}\`?`,
      );
    else if (name.startsWith('args.'))
      warn(
        'job-placeholder-unknown',
        `${path}:${line ?? 1}: The Argo Rollouts placeholder ${quoteUserValue(placeholder)} is not substituted. Use its value, or one of ${KNOWN_PLACEHOLDERS.map((knownName) => `\`{{${knownName}}}\``).join(', ')}`,
      );
    return placeholder;
  });

export const parseJobManifest = (path: string, text: string, reader: ConfigReader): Json => {
  const { report } = reader;
  const { objects, issues } = parseManifestObjects(path, escapeJobPlaceholders(path, text, reader), reader);
  for (const { position, message, rule } of issues) report(position, message, rule);
  if (objects === null || issues.length > 0) return null;
  const job = objects.find(({ kind, content }) => kind === 'Job' && content['apiVersion'] === 'batch/v1');
  if (job === undefined) {
    const actualKind = objects[0] === undefined ? 'nothing' : `a ${quoteUserValue(objects[0].kind)}`;
    report(
      { file: path, line: 1, column: 1, path: '' },
      `Expected a \`batch/v1\` Job, got ${actualKind}. Generate one with \`kubectl create job NAME --image=IMAGE --dry-run=client -o yaml\``,
    );
    return null;
  }
  for (const extraObject of objects.filter((object) => object !== job))
    report(
      extraObject.locate([]),
      `A check creates exactly one Job, so this ${quoteUserValue(extraObject.kind)} would be ignored. Move it to a separate file`,
    );
  const { template, completions } = asRecord(job.content['spec']);
  if (asArray(asRecord(asRecord(template)['spec'])['containers']).length === 0)
    report(job.locate(['spec', 'template', 'spec']), 'The Job has no `spec.template.spec.containers`');
  if (completions === 0)
    report(
      job.locate(['spec', 'completions']),
      'With 0, the Job would succeed without running a test. Remove this field',
    );
  return JSON.parse(JSON.stringify(job.content).replace(/⟦⟦ *([\w-]+) *⟧⟧/g, '{{$1}}'));
};
