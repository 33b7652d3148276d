// Reads the objects of `manifest` and of Job files, with the position of each part, and with advice for common mistakes.
import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { listObjects, type Path } from '../../kube/manifests/lists.ts';
import {
  type Conversions,
  type Location,
  type ManifestDocument,
  type Refusal,
  readManifest,
} from '../../kube/manifests/read.ts';
import { type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import type { Reading } from '../text/fields.ts';
import { explainHtmlPage, type Place } from '../text/tree.ts';
import { below, quote } from '../text/words.ts';

/** What `kustomize build` prints of a large application is far below it. */
const MAX_TEXT_BYTES = 1024 * 1024;
/** The Deployment is saved with the rollout, so aliases get less room here than in `apply`. */
const MAX_EXPANDED_BYTES = 4 * MAX_TEXT_BYTES;
const RENDER_HINT = '. The file contains `{{ }}`. Render the template first, for example with `helm template`';

/** One object of a manifest file, with the places of its parts. */
export interface Found {
  readonly content: Fields;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** Where a part stands; the nearest part around it that exists where it does not. */
  readonly at: (path: readonly (string | number)[]) => Place;
}

export interface ManifestText {
  /** null: it cannot be read at all. */
  readonly objects: readonly Found[] | null;
  readonly issues: readonly ConfigFinding[];
}

type Helpers = Pick<Reading, 'warn' | 'findConversions'>;
type Documents = Result<readonly ManifestDocument[], Refusal>;

/** Returns the objects of all documents, and of the Lists in them. Never throws. */
export const readDocuments = (file: string, text: string, helpers: Helpers): ManifestText => {
  const refuse = (message: string, { line, column }: Location = { line: 1, column: 1 }): ManifestText => ({
    objects: null,
    issues: [findingAt('invalid-yaml', { file, line, column, path: '' }, message)],
  });
  if (text.length > MAX_TEXT_BYTES) return refuse('The file is larger than 1 MiB');
  if (/^STATUS: /m.test(text) && /^MANIFEST:/m.test(text))
    return refuse("This is Helm's status output. Use the output of `helm template` or `helm get manifest`");
  const documents = parseWithFallbacks(file, text, helpers);
  if (!documents.ok) return refuse(describeRefusal(documents.problem, text), documents.problem);
  const [duplicate] = documents.value.flatMap(findLostValues);
  if (duplicate !== undefined) {
    const fix =
      duplicate.within === 'list entry'
        ? 'add `- ` if a new list entry starts here'
        : 'separate the objects with `---`';
    return refuse(`Invalid YAML: duplicate key with different values. Remove one, or ${fix}`, duplicate);
  }
  return collectObjects(file, documents.value);
};

const parse = (text: string, conversions?: Conversions): Documents => {
  const documents: ManifestDocument[] = [];
  for (const document of readManifest(text, { maxBytes: MAX_EXPANDED_BYTES, conversions })) {
    if (!document.ok) return document;
    documents.push(document.value);
  }
  return ok(documents);
};

/** Text from a web page may be indented with non-breaking spaces. They are replaced last, because a value may need them. */
const parseWithFallbacks = (file: string, text: string, { warn, findConversions }: Helpers): Documents => {
  const written = parse(text);
  if (written.ok) return written;
  const conversions = findConversions(text);
  const converted = conversions === undefined ? written : parse(text, conversions);
  if (converted.ok || converted.problem.kind === 'unsupported' || !text.includes('\u00a0')) return converted;
  warn(
    'manifest-non-breaking-spaces',
    `${quote(file)} has non-breaking spaces (U+00A0); all are read as spaces, in values too. Replace them in the file`,
  );
  return parse(text.replaceAll('\u00a0', ' '));
};

const describeRefusal = ({ kind, message }: Refusal, text: string): string => {
  if (kind === 'unsupported') return `Cannot read the YAML: ${message}`;
  const isTemplate = text.includes('{{') && text.includes('}}') && !message.includes('{{');
  return explainHtmlPage(text) ?? `Invalid YAML: ${message}${isTemplate ? RENDER_HINT : ''}`;
};

/**
 * Charts that include two sets of labels repeat keys, and Helm installs them. A second `env` in a workload is a mistake that
 * loses the first, and a second `kind` means that files were joined without `---`.
 */
const findLostValues = ({ value, duplicateKeys }: ManifestDocument): ManifestDocument['duplicateKeys'] => {
  const isWorkload = /^(?:Deployment|Rollout|Job|\w*List)$/.test(textOf(fieldsOf(value)['kind']) ?? '');
  const isTwoObjects = duplicateKeys.some(({ key, within }) => key === 'kind' && within === 'root');
  return isWorkload || isTwoObjects
    ? duplicateKeys.filter(({ isConflict }) => isConflict).sort((a, b) => a.offset - b.offset)
    : [];
};

/** `helm template oci://…` prints these before the chart: https://github.com/alchemy-run/alchemy/pull/1042 */
const isPullNotice = (content: unknown): boolean => Object.keys(fieldsOf(content)).join() === 'Pulled,Digest';

const collectObjects = (file: string, documents: readonly ManifestDocument[]): ManifestText => {
  const objects: Found[] = [];
  const issues: ConfigFinding[] = [];
  for (const { value, locate } of documents) {
    for (const { content, path } of isPullNotice(value) ? [] : listObjects(value)) {
      const at = (inside: Path): Place => {
        const whole = [...path, ...inside];
        return { file, ...locate(whole), path: whole.reduce<string>(below, '') };
      };
      const object = identifyObject(content, at, path.length === 0);
      if (object.ok) objects.push(object.value);
      else issues.push(object.problem);
    }
  }
  return { objects, issues };
};

/** Files that are often passed instead of a manifest, identified by a distinctive key. */
const OTHER_FILES: readonly { readonly keys: readonly string[]; readonly advice: string }[] = [
  {
    // https://github.com/kubernetes-sigs/kustomize/blob/master/api/types/kustomization.go
    keys: ['resources', 'bases', 'patches', 'patchesStrategicMerge', 'images', 'configMapGenerator', 'namePrefix'],
    advice: 'This is a kustomization. Use the output of `kustomize build`',
  },
  // https://docs.docker.com/reference/compose-file/services/
  {
    keys: ['services'],
    advice: "This is a Docker Compose file. Convert it with `kompose convert`, and use the app's manifest",
  },
  // https://helm.sh/docs/topics/charts/#the-chartyaml-file
  {
    keys: ['appVersion', 'kubeVersion', 'dependencies'],
    advice: 'This is a Helm chart definition. Use the output of `helm template`',
  },
  // https://github.com/helm/helm/blob/main/pkg/chartutil/create.go, `defaultValues`
  {
    keys: ['replicaCount', 'image', 'ingress', 'autoscaling', 'nameOverride'],
    advice: 'This is a Helm values file. Use the output of `helm template`',
  },
];

const otherFile = (fields: Fields): string => {
  const advice = OTHER_FILES.find(({ keys }) => keys.some((key) => key in fields))?.advice;
  return advice === undefined ? '' : `. ${advice}`;
};

const identifyObject = (content: unknown, at: Found['at'], isWholeDocument: boolean): Result<Found, ConfigFinding> => {
  const refuse = (path: Path, message: string) => problem(findingAt('invalid-yaml', at(path), message));
  const fields = fieldsOf(content);
  const kind = textOf(fields['kind']);
  if (kind === null || textOf(fields['apiVersion']) === null) {
    const lacks =
      kind === null ? '. Remove any other content from the file' : `. This ${quote(kind)} has no \`apiVersion\``;
    const hint = (isWholeDocument ? otherFile(fields) : '') || lacks;
    return refuse([], `Expected a Kubernetes object with \`apiVersion\`, \`kind\` and \`metadata\`${hint}`);
  }
  const metadata = fieldsOf(fields['metadata']);
  const name = textOf(metadata['name']) ?? textOf(metadata['generateName']);
  if (name === null) {
    const hint = kind === 'Kustomization' ? otherFile({ resources: [] }) : '';
    return refuse(['metadata'], `The ${quote(kind)} has no \`metadata.name\`${hint}`);
  }
  // Ignoring a namespace that is a map would send the release to the default namespace.
  if (kind === 'Deployment' && isFields(metadata['namespace']))
    return refuse(['metadata', 'namespace'], 'The namespace is not a string');
  return ok({ content: fields, kind, name, namespace: textOf(metadata['namespace']), at });
};
