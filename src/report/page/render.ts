import type { Ms } from '../../util/units.ts';
import { STANDINGS, WORST_FIRST } from '../clusters.ts';
import { safeUrl } from '../escape.ts';
import { runLink, toPlain } from '../inline.ts';
import { instant, isoTime } from '../numbers.ts';
import { framed } from './frame.ts';
import { type Html, html } from './html.ts';
import type { History, Open, Past, Snapshot } from './snapshot.ts';

export interface PageParts {
  /** At least one. */
  readonly snapshots: readonly Snapshot[];
  readonly history: History;
  /** Clusters in the order of their waves. */
  readonly expected: readonly string[];
  readonly problems: readonly string[];
}

type Placed<Value> = Value & { readonly cluster: string };

const MOST_PAST = 300;

const nameOf = ({ namespace, deployment }: Pick<Open, 'namespace' | 'deployment'>): string =>
  `${namespace}/${deployment}`;

const timeOf = (at: Ms): Html => html`<time datetime="${isoTime(at)}">${instant(at, 0)}</time>`;

const runOf = (url: string | null): Html | null => {
  const link = runLink(url ?? '');
  return link === null ? null : html`<a href="${safeUrl(url ?? '')}" rel="noreferrer">${toPlain(link)}</a>`;
};

const footOf = (parts: readonly (Html | string | null)[]): Html => {
  const given = parts.filter((part) => part !== null && part !== '');
  return html`<p class="soft">${given.map((part, index) => (index === 0 ? part : html` · ${part}`))}</p>`;
};

const itemOf = (one: Placed<Open> | Past, body: Html): Html => {
  const { state, words } = STANDINGS[one.standing];
  const where = one.cluster === '' ? null : html` <span>in ${one.cluster}</span>`;
  return html`<li class="${state}"><div class="head"><h3>${nameOf(one)}${where}</h3> <b>${words}</b></div> ${body}</li>\n`;
};

const openItem = (one: Placed<Open>): Html => {
  const { versions, percent, step, savedAt, text, runUrl } = one;
  const share = percent === null ? 'share not known' : `${percent} % on the new version`;
  const bar = percent === null ? null : html`<progress max="100" value="${percent}" aria-label="${share}"></progress>`;
  const foot = footOf([step && `step ${step}`, savedAt === null ? null : timeOf(savedAt), runOf(runUrl)]);
  return itemOf(one, html`<p>${versions && `${versions} · `}${share}</p> ${bar} <p>${text}</p> ${foot}`);
};

const pastItem = (one: Past): Html =>
  itemOf(
    one,
    html`<p>${one.text}</p> ${footOf([timeOf(one.at), `${one.commit.slice(0, 7)} ${one.title}`, runOf(one.runUrl)])}`,
  );

const stableItem = ([name, all]: readonly [string, readonly Placed<Snapshot['stable'][number]>[]]): Html => {
  const differs = new Set(all.flatMap(({ version }) => version ?? [])).size > 1;
  const lines = all.map(
    ({ cluster, version }) => html`<div><dt>${cluster}</dt> <dd>${version ?? 'not known'}</dd></div> `,
  );
  const head = html`<div class="head"><h3>${name}</h3> ${differs ? html`<b>differs</b>` : null}</div>`;
  return html`<li class="${differs ? 'pending' : ''}">${head} <dl>${lines}</dl></li>\n`;
};

const once = <Value>(all: readonly Value[], keyOf: (value: Value) => string): readonly Value[] => [
  ...new Map(all.map((one) => [keyOf(one), one])).values(),
];

/** Two steps may have looked at the same namespace. */
const ofAll = <Value extends Pick<Open, 'namespace' | 'deployment'>>(
  snapshots: readonly Snapshot[],
  pick: (snapshot: Snapshot) => readonly Value[] | null,
): readonly Placed<Value>[] =>
  once(
    snapshots.flatMap((snapshot) => (pick(snapshot) ?? []).map((one) => ({ ...one, cluster: snapshot.cluster }))),
    (one) => `${one.cluster} ${nameOf(one)}`,
  ).toSorted((one, other) => nameOf(one).localeCompare(nameOf(other), 'en'));

const sectionOf = (
  title: string,
  form: 'cards' | 'rows',
  items: readonly Html[],
  note: string | null = null,
): Html | null =>
  items.length === 0 && note === null
    ? null
    : html`<section aria-label="${title}"><h2>${title}</h2>\n<ul class="${form}">${items}</ul>${note === null ? null : footOf([note])}</section>\n`;

const pastSection = ({ rollouts, reach }: History): Html | null => {
  if (reach === null) return null;
  const all = once(rollouts, (one) => JSON.stringify(one)).toSorted((one, other) => other.at - one.at);
  const count = all.length > MOST_PAST ? `The newest ${MOST_PAST} of ${all.length}` : all.length || 'None';
  return sectionOf('Past', 'rows', all.slice(0, MOST_PAST).map(pastItem), `${count} found in ${reach}.`);
};

/** A cluster that was not read is not one in which nothing is open. */
const titleOf = (open: readonly Open[], unread: number): string => {
  const halted = open.filter(({ standing }) => standing === 'halted').length;
  const count = open.length === 1 ? '1 rollout is open' : `${open.length} rollouts are open`;
  const none = unread === 0 ? 'No rollout is open' : 'No open rollout was seen';
  return [
    open.length === 0 ? none : count,
    ...(halted === 0 ? [] : [`${halted} ${halted === 1 ? 'needs' : 'need'} a person`]),
    ...(unread === 0 ? [] : [`${unread} ${unread === 1 ? 'cluster was' : 'clusters were'} not read`]),
  ].join(', ');
};

/** Open rollouts with the worst first, what stable runs in each cluster, and past rollouts. */
export const renderPage = ({ snapshots: found, history, expected, problems }: PageParts): string => {
  const names = [...new Set([...expected, ...found.map(({ cluster }) => cluster).sort()])];
  const snapshots = names.flatMap((name) => found.filter(({ cluster }) => cluster === name));
  const silent = expected.filter((name) => !found.some(({ cluster }) => cluster === name));
  const unread = new Set([...silent, ...found.filter(({ open }) => open === null).map(({ cluster }) => cluster)]);
  const rank = ({ standing }: Open): number => WORST_FIRST.indexOf(standing);
  const open = ofAll(snapshots, (one) => one.open).toSorted((one, other) => rank(one) - rank(other));
  const stable = Map.groupBy(
    ofAll(snapshots, (one) => one.stable),
    nameOf,
  );
  const notices = [
    ...silent.map((name) => `${name} was not read. No step has added it to this page.`),
    ...[...snapshots, history, { problems }].flatMap((one) => one.problems),
  ];
  const scopes = [...Map.groupBy(snapshots, ({ scope }) => scope)].map(
    ([scope, all]) => `${scope} in ${all.map(({ cluster }) => cluster).join(', ')}`,
  );
  const at = Math.min(...snapshots.map((one) => one.at));
  const title = titleOf(open, Math.max(unread.size, problems.length));
  return framed(
    title,
    html`<h1>${title}</h1>
${footOf([html`As of ${timeOf(at)}`, ...scopes])}
<p id="old" class="notice" data-at="${at}" hidden>This is more than two hours old. Load the page again, or look at the workflow that writes it.</p>
${[...new Set(notices)].map((text) => html`<p class="notice">${text}</p>\n`)}
<input id="filter" type="search" aria-label="Filter" placeholder="Filter by name, cluster or version" autocapitalize="none" hidden>
<p id="none" class="soft" role="status" hidden>Nothing has all of these words.</p>
${sectionOf('Open', 'cards', open.map(openItem))}${sectionOf('What stable runs', 'cards', [...stable].map(stableItem))}${pastSection(history)}`,
  );
};
