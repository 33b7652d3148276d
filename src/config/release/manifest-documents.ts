import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type Tags,
  visit,
} from 'yaml';
import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Place, syntaxMessage, type Warn, withSpaces } from '../text/tree.ts';
import { below, quote } from '../text/words.ts';

/** What `kustomize build` prints of a large application is far below it. */
const LONGEST_TEXT = 1024 * 1024;
/** Aliases can make a small text unfold into a huge document. */
const MOST_ALIASES = 100;
const DEEPEST_LIST = 3;
/** What follows walks it by recursion; no object of Kubernetes is half as deep. */
const DEEPEST = 100;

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

/**
 * YAML as kubectl reads it: version 1.1, in which `0644` is octal and `yes` is true, but without its times and numbers to
 * the base of 60. https://github.com/kubernetes-sigs/yaml/tree/master/goyaml.v2
 */
const asKubectl = (tags: Tags): Tags =>
  tags.filter(
    (tag) => typeof tag === 'string' || !(('format' in tag && tag.format === 'TIME') || /timestamp$/.test(tag.tag)),
  );

/** All objects of a manifest: of several documents, and of Lists in them. Empty documents do not count. Never throws. */
export const readDocuments = (file: string, text: string, warn?: Warn): ManifestText => {
  const start: Place = { file, line: 1, column: 1, path: '' };
  const refuse = (message: string, place = start): ManifestText => ({
    objects: null,
    issues: [findingAt('invalid-yaml', place, message)],
  });
  if (text.length > LONGEST_TEXT) return refuse('The file is larger than 1 MiB');
  if (/^STATUS: /m.test(text) && /^MANIFEST:/m.test(text))
    return refuse("This is Helm's status output. Use the output of `helm template` or `helm get manifest`");
  const lines = new LineCounter();
  const placeAt = (offset: number, path = ''): Place => {
    const { line, col } = lines.linePos(offset);
    return { file, line: Math.max(1, line), column: Math.max(1, col), path };
  };
  try {
    const parsed = parseAllDocuments(repaired(file, text, warn), {
      lineCounter: lines,
      prettyErrors: false,
      version: '1.1',
      customTags: asKubectl,
      uniqueKeys: false,
    });
    const documents = Array.isArray(parsed) ? parsed : [];
    // One typo causes parser errors in all that follows, so only the first is reported.
    const [first] = documents.flatMap(({ errors }) => errors);
    if (first !== undefined) return refuse(`${syntaxMessage(first, text)}${templateHint(text)}`, placeAt(first.pos[0]));
    const [typo] = documents.flatMap((document) => looseAlias(document) ?? contradiction(document) ?? []);
    if (typo !== undefined) return refuse(`Invalid YAML: ${typo.message}`, placeAt(typo.offset));
    return gather(documents, placeAt);
  } catch (error) {
    return refuse(`Cannot parse the YAML: ${error instanceof Error ? error.message.split('\n')[0] : 'unknown'}`);
  }
};

const repaired = (file: string, text: string, warn?: Warn): string => {
  const spaced = withSpaces(text);
  if (spaced !== text)
    warn?.(
      'manifest-non-breaking-spaces',
      `${quote(file)} has non-breaking spaces (U+00A0); all are read as spaces, in values too. Replace them in the file`,
    );
  return spaced;
};

interface Typo {
  readonly offset: number;
  readonly message: string;
}

/** The parser finds it only while it unfolds the document, and then knows no line. */
const looseAlias = (document: Document): Typo | null => {
  const anchors = new Set<string | undefined>();
  const offsets: number[] = [];
  visit(document, {
    Node: (_, node) => {
      if (!isAlias(node)) anchors.add(node.anchor);
      else if (!anchors.has(node.source)) offsets.push(node.range?.[0] ?? 0);
    },
  });
  const [offset] = offsets;
  const message =
    'a value that starts with `*` is an alias, but this object has no such anchor. Use the value itself, in quotes if it starts with `*`';
  return offset === undefined ? null : { offset, message };
};

/**
 * Where a key of what may be released has a second value. Charts that include two lists of labels repeat keys, and Helm installs
 * them; but two lists `env` are a mistake that would lose the first.
 */
const contradiction = (document: Document): Typo | null => {
  if (!/^(?:Deployment|Rollout|Job|\w*List)$/.test(String(document.get('kind'))) && !isTwoInOne(document)) return null;
  const typos: Typo[] = [];
  visit(document, {
    Map: (_, { items }, path) => {
      const way = isSeq(path.at(-1)) ? 'add `- ` if a new list entry starts here' : 'separate the objects with `---`';
      const message = `duplicate key with different values. Remove one, or ${way}`;
      const known = new Map<unknown, unknown>();
      for (const { key, value } of items) {
        if (!isScalar(key)) continue;
        if (known.has(key.value) && String(known.get(key.value)) !== String(value))
          typos.push({ offset: key.range?.[0] ?? 0, message });
        known.set(key.value, value);
      }
    },
  });
  return typos[0] ?? null;
};

/** Files that were joined without `---`. */
const isTwoInOne = ({ contents }: Document): boolean =>
  isMap(contents) && contents.items.filter(({ key }) => String(key) === 'kind').length > 1;

/** `helm template oci://…` prints these before the chart: https://github.com/alchemy-run/alchemy/pull/1042 */
const isOfThePull = (content: unknown): boolean => Object.keys(fieldsOf(content)).join() === 'Pulled,Digest';

const templateHint = (text: string): string =>
  text.includes('{{') && text.includes('}}')
    ? '. The file contains `{{ }}`. Render the template first, for example with `helm template`'
    : '';

type PlaceAt = (offset: number, path?: string) => Place;

const gather = (documents: readonly Document[], placeAt: PlaceAt): ManifestText => {
  const issues: ConfigFinding[] = [];
  const objects = documents.flatMap((document) => {
    const content: unknown = document.toJS({ maxAliasCount: MOST_ALIASES });
    if (content === null || content === undefined || isOfThePull(content)) return [];
    const at = (path: readonly (string | number)[]): Place => placeAt(offsetOf(document, path), pathText(path));
    if (isDeep(content)) {
      issues.push(findingAt('invalid-yaml', at([]), 'The YAML is nested too deeply'));
      return [];
    }
    return unfold(content, [], at, (place, message) => issues.push(findingAt('invalid-yaml', place, message)), 0);
  });
  return { objects, issues };
};

const isDeep = (content: unknown): boolean => {
  let level: readonly unknown[] = [content];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > DEEPEST) return true;
    level = [...new Set(level.flatMap((one) => (isFields(one) ? Object.values(one) : listOf(one))))].filter(
      (one) => typeof one === 'object' && one !== null,
    );
  }
  return false;
};

const pathText = (path: readonly (string | number)[]): string => path.reduce<string>(below, '');

const offsetOf = (document: Document, path: readonly (string | number)[]): number => {
  for (let length = path.length; length > 0; length -= 1) {
    const node: unknown = document.getIn(path.slice(0, length), true);
    if (isNode(node) && node.range != null) return node.range[0];
  }
  return document.contents?.range?.[0] ?? 0;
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

const unfold = (
  content: unknown,
  path: readonly (string | number)[],
  at: Found['at'],
  report: (place: Place, message: string) => void,
  depth: number,
): readonly Found[] => {
  const fields = fieldsOf(content);
  const kind = textOf(fields['kind']);
  if (!isFields(content) || kind === null || textOf(fields['apiVersion']) === null) {
    const lacks =
      kind === null ? '. Remove any other content from the file' : `. This ${quote(kind)} has no \`apiVersion\``;
    const hint = (path.length === 0 ? otherFile(fields) : '') || lacks;
    report(at(path), `Expected a Kubernetes object with \`apiVersion\`, \`kind\` and \`metadata\`${hint}`);
    return [];
  }
  if (kind.endsWith('List') && Array.isArray(fields['items']) && depth < DEEPEST_LIST)
    return listOf(fields['items']).flatMap((item, index) =>
      unfold(item, [...path, 'items', index], at, report, depth + 1),
    );
  const metadata = fieldsOf(fields['metadata']);
  const name = textOf(metadata['name']) ?? textOf(metadata['generateName']);
  if (name === null) {
    const hint = kind === 'Kustomization' ? otherFile({ resources: [] }) : '';
    report(at([...path, 'metadata']), `The ${quote(kind)} has no \`metadata.name\`${hint}`);
    return [];
  }
  // YAML reads `{{ .Values.namespace }}` as a map. Taken for none, it would send the release to the usual namespace.
  if (kind === 'Deployment' && isFields(metadata['namespace']))
    report(at([...path, 'metadata', 'namespace']), `The namespace is not a string${templateHint('{{ }}')}`);
  const namespace = textOf(metadata['namespace']);
  return [{ content: fields, kind, name, namespace, at: (inside) => at([...path, ...inside]) }];
};
