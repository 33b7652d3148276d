import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { SuiteAssertions } from '../../harness/claims.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { BIN } from '../../stack/settings.ts';
import { createDice } from './dice.ts';
import { generateManifest, mutateManifest } from './generate.ts';
import { type KubectlReading, readWithKubectl } from './kubectl.ts';
import { type ManifestReadResult, readWithActionReader } from './reader.ts';

const FILE_COUNTS = { short: 2_000, full: 50_000 } as const;
/** The number of converted files is limited, because each conversion starts a process. */
const MAX_CONVERTED_FILES = { short: 4, full: 300 } as const;
const BATCH_SIZE = 2_000;
/**
 * The generator writes unusual YAML on purpose. About 2% of the files that kubectl accepts need conversion or are
 * unsupported.
 */
const MIN_READ_SHARE = 0.95;

const CONVERTERS = {
  kubectl: BIN,
  'Helm 3': join(BIN, 'real-node/helm3'),
  'Helm 4': join(BIN, 'real-node/helm4'),
} as const;

const OBJECT_HEADER = 'apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: a}\n';
/** kubectl accepts these manifests, but the action's reader needs kubectl or Helm to convert them. */
const NEEDS_CONVERSION = [
  `${OBJECT_HEADER}---\n${OBJECT_HEADER}spec: {args: [--url, http:, ., 12e4567, 0644, "{{ x }}", <no value>, é]}\n`,
  `apiVersion: v1\nkind: Thing\nmetadata: {name: a, managedFields: [{manager: b}]}\nspec: [a:]\n`,
  `apiVersion: v1\nkind: List\nitems:\n${'- {apiVersion: v1, kind: Thing, metadata: {name: a}, spec: "one\\\n\n  two"}\n'.repeat(2)}`,
];

interface Comparison {
  readonly text: string;
  readonly kubectl: KubectlReading;
  readonly product: ManifestReadResult;
}

const matchesKubectl = ({ kubectl, product }: Comparison): boolean =>
  product.ok && isDeepStrictEqual(product.value, kubectl);
const differsFromKubectl = (comparison: Comparison): boolean =>
  comparison.product.ok && comparison.kubectl !== null && !matchesKubectl(comparison);
const isRefusedByProductOnly = ({ kubectl, product }: Comparison): boolean => kubectl !== null && !product.ok;

const describeShortestExample = (comparisons: readonly Comparison[]): string =>
  `${comparisons.length}, such as ${JSON.stringify(comparisons.toSorted((a, b) => a.text.length - b.text.length)[0])}`;

/** Generates the manifest with this index. Every second manifest is mutated. */
const generateManifestFile = (seed: string, index: number): string => {
  const dice = createDice(seed, index);
  const manifest = generateManifest(dice);
  return index % 2 === 0 ? manifest : mutateManifest(dice, manifest);
};

const compareWithKubectl = async (
  folder: string,
  texts: readonly string[],
  toolFolder?: string,
): Promise<readonly Comparison[]> => {
  const kubectl = await readWithKubectl(folder, texts);
  const product = await readWithActionReader(texts, toolFolder);
  return product.map((reading, index) => ({
    text: texts[index] ?? '',
    kubectl: kubectl[index] ?? null,
    product: reading,
  }));
};

const expectNoDifferenceFromKubectl = (
  claims: SuiteAssertions,
  subject: string,
  comparisons: readonly Comparison[],
): void => {
  const different = comparisons.filter(differsFromKubectl);
  const measured =
    different.length > 0
      ? describeShortestExample(different)
      : `${comparisons.filter(matchesKubectl).length} files equal`;
  claims.claim(`${subject}: no value differs from kubectl's`, different.length === 0, measured);
};

const countProblemsByMessage = (comparisons: readonly Comparison[]): Readonly<Record<string, number>> => {
  const groups = Map.groupBy(comparisons, ({ product }) =>
    product.ok ? '' : (/: (.{0,45})/.exec(product.problem)?.[1] ?? ''),
  );
  return Object.fromEntries([...groups].map(([problem, group]) => [problem, group.length]));
};

const expectReaderMatchesKubectl = (claims: SuiteAssertions, comparisons: readonly Comparison[]): void => {
  const accepted = comparisons.filter(({ kubectl }) => kubectl !== null);
  const read = accepted.filter(({ product }) => product.ok);
  const refused = comparisons.filter(({ kubectl }) => kubectl === null);
  claims.claim(
    'kubectl accepts many of the generated files',
    accepted.length > comparisons.length / 3,
    `${accepted.length} of ${comparisons.length}`,
  );
  expectNoDifferenceFromKubectl(claims, 'reader', comparisons);
  claims.claim(
    'reader: parses nearly all files that kubectl accepts, without calling kubectl or Helm',
    read.length >= MIN_READ_SHARE * accepted.length,
    `${read.length} of ${accepted.length}`,
  );
  claims.note(
    'reader: files that it rejects but kubectl accepts',
    countProblemsByMessage(accepted.filter(isRefusedByProductOnly)),
  );
  claims.note(
    'reader: files that it accepts but kubectl rejects',
    `${refused.filter(({ product }) => product.ok).length} of ${refused.length}`,
  );
};

const expectConvertersMatchKubectl = async (
  claims: SuiteAssertions,
  folder: string,
  refusedTexts: readonly string[],
): Promise<void> => {
  const withoutConverter = await compareWithKubectl(folder, NEEDS_CONVERSION);
  claims.claim(
    'the reader rejects the conversion examples if neither kubectl nor Helm is installed',
    withoutConverter.every(isRefusedByProductOnly),
    countProblemsByMessage(withoutConverter),
  );
  for (const [name, toolFolder] of Object.entries(CONVERTERS)) {
    const comparisons = await compareWithKubectl(folder, [...NEEDS_CONVERSION, ...refusedTexts], toolFolder);
    const failed = comparisons.slice(0, NEEDS_CONVERSION.length).filter((comparison) => !matchesKubectl(comparison));
    claims.claim(
      `${name}: the converted examples match kubectl's result`,
      failed.length === 0,
      failed.length > 0 ? describeShortestExample(failed) : 'all',
    );
    expectNoDifferenceFromKubectl(claims, name, comparisons);
    claims.note(
      `${name}: files that are still rejected`,
      countProblemsByMessage(comparisons.filter(isRefusedByProductOnly)),
    );
  }
};

/** Compares the action's manifest reader with kubectl. Needs only kubectl and Helm, not the stack. */
export const runManifestsSuite = async ({
  claims,
  full,
  seed,
}: Pick<SuiteContext, 'claims' | 'full' | 'seed'>): Promise<void> => {
  const form = full ? 'full' : 'short';
  claims.note(
    'seed',
    `${seed}; repeat with node test/e2e/suites/manifests/try.ts --seed ${seed}${full ? ' --full' : ''}`,
  );
  const folder = mkdtempSync(join(tmpdir(), 'manifests-'));
  try {
    const comparisons: Comparison[] = [];
    for (let start = 0; start < FILE_COUNTS[form]; start += BATCH_SIZE) {
      const texts = Array.from({ length: BATCH_SIZE }, (_, index) => generateManifestFile(seed, start + index));
      comparisons.push(...(await compareWithKubectl(folder, texts)));
    }
    expectReaderMatchesKubectl(claims, comparisons);
    const convertible = comparisons.filter(
      ({ kubectl, product }) => kubectl !== null && !product.ok && !product.problem.includes('cannot be read'),
    );
    await expectConvertersMatchKubectl(
      claims,
      folder,
      convertible.slice(0, MAX_CONVERTED_FILES[form]).map(({ text }) => text),
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

export const manifestsSuite: E2eSuite = {
  name: 'manifests',
  title: 'the action parses generated and mutated manifests exactly as kubectl does',
  // The suite uses a whole core, which would disturb the suites that time requests.
  runsAlone: true,
  needsHelm: true,
  run: runManifestsSuite,
};
