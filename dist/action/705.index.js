export const id = 705;
export const ids = [705];
export const modules = {

/***/ 55705:
/***/ ((__unused_webpack___webpack_module__, __webpack_exports__, __webpack_require__) => {

// ESM COMPAT FLAG
__webpack_require__.r(__webpack_exports__);

// EXPORTS
__webpack_require__.d(__webpack_exports__, {
  migrate: () => (/* binding */ migrate)
});

// EXTERNAL MODULE: ./lib/adapters/clock.js
var clock = __webpack_require__(61642);
// EXTERNAL MODULE: external "node:path"
var external_node_path_ = __webpack_require__(76760);
// EXTERNAL MODULE: ./lib/config/read.js + 41 modules
var config_read = __webpack_require__(82930);
// EXTERNAL MODULE: ./lib/config/text/path.js
var text_path = __webpack_require__(29909);
// EXTERNAL MODULE: ./lib/config/text/tree.js
var text_tree = __webpack_require__(6266);
// EXTERNAL MODULE: ./lib/config/text/words.js
var words = __webpack_require__(23281);
// EXTERNAL MODULE: ./lib/findings/position.js
var position = __webpack_require__(45187);
// EXTERNAL MODULE: ./node_modules/markdown-table/index.js
var markdown_table = __webpack_require__(735);
// EXTERNAL MODULE: ./lib/config/text/credentials.js
var credentials = __webpack_require__(99118);
// EXTERNAL MODULE: ./lib/report/document.js
var report_document = __webpack_require__(71509);
// EXTERNAL MODULE: ./lib/report/escape.js
var report_escape = __webpack_require__(72527);
// EXTERNAL MODULE: ./lib/report/inline.js
var inline = __webpack_require__(58849);
// EXTERNAL MODULE: ./lib/util/redact.js
var redact = __webpack_require__(45171);
// EXTERNAL MODULE: ./lib/kube/objects/objects.js
var objects = __webpack_require__(79390);
// EXTERNAL MODULE: ./lib/kube/objects/owner.js
var objects_owner = __webpack_require__(17653);
// EXTERNAL MODULE: ./lib/config/text/durations.js
var durations = __webpack_require__(88001);
// EXTERNAL MODULE: ./lib/util/shape.js
var shape = __webpack_require__(49293);
;// CONCATENATED MODULE: ./lib/migrate/read/field.js



const wholeOf = (source) => ({ source, path: [], value: source.content });
const partOf = (value, key) => typeof key === 'number' ? (0,shape/* listOf */.c3)(value)[key] : entryIn((0,shape/* fieldsOf */.Pf)(value), key);
/** Keys come from users: `constructor` is in no table. */
const entryIn = (table, key) => Object.hasOwn(table, key) ? table[key] : undefined;
const at = (field, ...path) => ({
    source: field.source,
    path: [...field.path, ...path],
    value: path.reduce(partOf, field.value),
});
const specOf = (source) => at(wholeOf(source), 'spec');
const isGiven = ({ value }) => value !== undefined && value !== null;
const keyOf = ({ path }) => String(path.at(-1) ?? '');
const itemsOf = (field) => (0,shape/* listOf */.c3)(field.value).map((_, index) => at(field, index));
const partsOf = (field) => (0,shape/* isFields */.Ce)(field.value) ? Object.keys(field.value).map((key) => at(field, key)) : itemsOf(field);
/** '': there is none. */
const textAt = (field, ...path) => {
    const { value } = at(field, ...path);
    return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
};
const numberIn = (text) => text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;
const numberAt = (field, ...path) => numberIn(textAt(field, ...path));
/** kubectl reads YAML 1.1, where `yes` is true. */
const isOn = (field, ...path) => /^(?:true|yes|on)$/i.test(textAt(field, ...path));
/** A number alone is seconds, in all that is read here. */
const durationIn = (text) => {
    const parsed = (0,durations/* parseDuration */.E9)(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
    return parsed.ok ? parsed.value : null;
};
const durationAt = (field, ...path) => durationIn(textAt(field, ...path));
const pathText = ({ path }) => path.reduce(words/* below */.Gz, '');
/** `Canary shop/checkout` */
const titleOf = ({ type, namespace, name }) => `${type.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;
/** `k8s/canary.yaml:14`. Objects from the cluster have no line numbers. */
const placeOf = ({ source, path }) => source.file === null ? titleOf(source) : `${source.file}:${source.lineOf(path) ?? 1}`;

// EXTERNAL MODULE: ./lib/kube/manifests/lists.js
var lists = __webpack_require__(54397);
// EXTERNAL MODULE: ./lib/kube/manifests/read.js + 6 modules
var read = __webpack_require__(13866);
// EXTERNAL MODULE: ./lib/kube/manifests/split.js
var split = __webpack_require__(70420);
// EXTERNAL MODULE: ./lib/util/units.js
var units = __webpack_require__(48223);
;// CONCATENATED MODULE: ./lib/migrate/read/sources.js








const flagger = (kind, plural) => ({ apiVersion: 'flagger.app/v1beta1', kind, plural });
const argo = (kind, plural) => ({ apiVersion: 'argoproj.io/v1alpha1', kind, plural });
const CANARY = flagger('Canary', 'canaries');
const METRIC_TEMPLATE = flagger('MetricTemplate', 'metrictemplates');
const ALERT_PROVIDER = flagger('AlertProvider', 'alertproviders');
const ROLLOUT = argo('Rollout', 'rollouts');
const ANALYSIS_TEMPLATE = argo('AnalysisTemplate', 'analysistemplates');
const CLUSTER_TEMPLATE = argo('ClusterAnalysisTemplate', 'clusteranalysistemplates');
const EXPERIMENT = argo('Experiment', 'experiments');
const KRUISE_ROLLOUT = { ...ROLLOUT, apiVersion: 'rollouts.kruise.io/v1beta1' };
const DESTINATION_RULE = {
    apiVersion: 'networking.istio.io/v1',
    kind: 'DestinationRule',
    plural: 'destinationrules',
};
/** Each object of these says how one workload is released. */
const RELEASE_KINDS = [CANARY, ROLLOUT, KRUISE_ROLLOUT];
/** They mean something only with a release that names them. */
const NAMED_KINDS = [
    METRIC_TEMPLATE,
    ALERT_PROVIDER,
    ANALYSIS_TEMPLATE,
    CLUSTER_TEMPLATE,
];
const WORKFLOW = 'Workflow';
const typeOf = (type) => (0,objects/* groupOf */.F8)(type) === '' ? type.kind : `${type.kind}.${(0,objects/* groupOf */.F8)(type)}`;
const OF_A_CONTROLLER = /\bkind["']?\s*:\s*["']?(?:Canary|MetricTemplate|AlertProvider|Rollout|(?:Cluster)?AnalysisTemplate|Experiment)\b|azure\/k8s-deploy@/i;
/** The kinds that provide the image and Flagger's own settings. */
const SUPPORTING_KINDS = /\bkind["']?\s*:\s*["']?(?:Deployment|HelmRelease)\b/;
/** The controllers' CRDs are long, and mention their kinds. */
const DEFINITION = /^kind: *CustomResourceDefinition/m;
/** Queries and annotations have braces too. */
const OF_HELM = /\{\{[^{}\n]*\.(?:Values|Release|Chart)\b|\{\{-? *include /;
const WORKFLOW_KEY = /^["']?(?:jobs|runs)["']?\s*:/m;
const RENDER = 'This is a template. Render it first, for example with `helm template`, and pass the output in `from`';
const isWorthReading = (text) => OF_A_CONTROLLER.test(text) || SUPPORTING_KINDS.test(text);
const sourceOf = (content, file = null, lineOf = () => null) => {
    const { apiVersion, kind, metadata, jobs, runs } = (0,shape/* fieldsOf */.Pf)(content);
    const { name, generateName, namespace } = (0,shape/* fieldsOf */.Pf)(metadata);
    const type = typeOf({ apiVersion: (0,shape/* textOf */.b6)(apiVersion) ?? '', kind: (0,shape/* textOf */.b6)(kind) ?? '' });
    return {
        type: kind === undefined && (jobs ?? runs) !== undefined ? WORKFLOW : type,
        name: (0,shape/* textOf */.b6)(name) ?? (0,shape/* textOf */.b6)(generateName) ?? '',
        namespace: (0,shape/* textOf */.b6)(namespace) || null,
        file,
        content,
        lineOf,
    };
};
/** The line of a key, not that of its value, which may begin below it. */
const lineIn = (tree, [head, ...rest], line) => {
    if (head === undefined || tree.kind === 'scalar')
        return line;
    const entry = tree.kind === 'map' ? (0,text_tree/* entryOf */.Ms)(tree, String(head)) : null;
    const next = tree.kind === 'list' ? tree.items[Number(head)] : entry?.value;
    return next === undefined ? line : lineIn(next, rest, (entry ?? next).place.line ?? line);
};
/** GitHub reads workflows as YAML 1.2, in which `on` is text. */
const parseWorkflow = (file, text) => {
    const { tree, issues } = (0,text_tree/* parseYaml */.hN)(file, text, '');
    const [issue] = issues;
    if (issue !== undefined)
        return (0,units/* problem */.CC)({ line: issue.at.line ?? 1, why: issue.message });
    if (tree === null)
        return (0,units.ok)({ content: null, findLine: () => 1 });
    return (0,units.ok)({ content: (0,text_tree/* plain */.pj)(tree), findLine: (path) => lineIn(tree, path, tree.place.line ?? 1) });
};
/** A controller acts on the values that kubectl sent. */
const parseManifest = (source) => {
    const document = (0,read/* readSingleDocument */.uI)({ ...source, line: 1 });
    if (!document.ok)
        return (0,units/* problem */.CC)({ line: document.problem.line, why: `Invalid YAML: ${document.problem.message}` });
    return (0,units.ok)({ content: document.value.value, findLine: (path) => document.value.locate(path, 'key').line });
};
const readDocument = (file, source) => {
    const { text } = source;
    const before = source.line - 1;
    const intended = text.replace(/^[ \t]*#.*$/gm, '');
    const skip = (line, why) => ({
        sources: [],
        skipped: OF_A_CONTROLLER.test(intended) ? [{ place: `${file}:${before + line}`, why }] : [],
    });
    if (!isWorthReading(intended) || DEFINITION.test(intended))
        return { sources: [], skipped: [] };
    if (OF_HELM.test(intended))
        return skip(intended.slice(0, intended.search(OF_HELM)).split('\n').length, RENDER);
    const parsed = WORKFLOW_KEY.test(intended) ? parseWorkflow(file, text) : parseManifest(source);
    if (!parsed.ok) {
        const { line, why } = parsed.problem;
        return skip(line, /\{[{%]/.test(text.split('\n')[line - 1] ?? '') ? RENDER : why);
    }
    const { content, findLine } = parsed.value;
    const sources = (0,lists/* listObjects */.L)(content).map((object) => sourceOf(object.content, file, (path) => before + findLine([...object.path, ...path])));
    return { sources, skipped: [] };
};
const together = (all) => ({
    sources: all.flatMap(({ sources }) => sources),
    skipped: all.flatMap(({ skipped }) => skipped),
});
/** Parse each document separately, so that an error in an unrelated one does not hide the others. */
const readSources = ({ path, text }) => together((0,split/* splitDocuments */.Z)(text).map((document) => readDocument(path, document)));
const isA = (source, ...kinds) => kinds.some((kind) => source.type === typeOf(kind));
const nearness = ({ file: one }, { file: other }) => {
    const [mine, theirs] = [(one ?? '').split('/'), (other ?? '').split('/')];
    const parting = mine.findIndex((part, index) => part !== theirs[index]);
    return parting < 0 ? mine.length : parting;
};
/**
 * The objects in `from`. Files often omit the namespace and repeat a name per environment. An explicit namespace wins,
 * then the nearest folder.
 */
const named = (sources, from, kind, name, namespace = from.namespace) => {
    const isExact = (one) => Number(namespace !== null && one.namespace === namespace);
    return (sources
        .filter((one) => one.name === name && isA(one, kind))
        .filter((one) => one.namespace === null || namespace === null || one.namespace === namespace)
        .sort((one, other) => isExact(other) - isExact(one) || nearness(from, other) - nearness(from, one))[0] ?? null);
};
const isOwnedBy = (source, owner) => itemsOf(at(wholeOf(source), 'metadata', 'ownerReferences')).some((one) => textAt(one, 'uid') !== '' && textAt(one, 'uid') === textAt(wholeOf(owner), 'metadata', 'uid'));

;// CONCATENATED MODULE: ./lib/migrate/leave/order.js




/** One word for a POSIX shell, whatever the text. */
const word = (text) => /^[\w./=:-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw `'\''`)}'`;
const kubectlIn = ({ namespace }) => `kubectl -n ${word(namespace ?? '')}`;
/** With the kind's group: a cluster may have several `Rollout` or `Canary`. */
const kubectl = (verb, object, ...rest) => [kubectlIn(object), verb, word(`${object.type.toLowerCase()}/${object.name}`), ...rest].join(' ');
/** What the object has at the time that the script runs. */
const current = (object, ...paths) => `$(${kubectl('get', object, '-o', `jsonpath='${paths.map((path) => `{.${path}}`).join(' ')}'`)})`;
const patch = (object, body) => kubectl('patch', object, `--type=${Array.isArray(body) ? 'json' : 'merge'}`, '-p', word(JSON.stringify(body)));
/** A merge patch of our own text, with variables of the script in it. */
const patchWith = (object, json) => kubectl('patch', object, '--type=merge', '-p', `"${json.replaceAll('"', String.raw `\"`)}"`);
/** Fails unless these fields are as they were read. The uid tells one cluster from another. */
const unchanged = (source, ...paths) => {
    const all = ['metadata.uid', ...paths];
    return `test "${current(source, ...all)}" = ${word(all.map((path) => textAt(wholeOf(source), ...path.split('.'))).join(' '))}`;
};
const GUARD = 'Stop if this is a different cluster, or if anything changed since the script was generated.';
/** The default of `drain`. */
const DRAIN = 'sleep 30';
const started = (deployment) => [
    kubectl('scale', deployment, '--replicas="$replicas"'),
    kubectl('rollout status', deployment, '--timeout=15m'),
];
/** Not the autoscaler that KEDA makes of a ScaledObject. */
const scalersOf = (workload, sources) => sources.filter((one) => isA(one, objects/* HORIZONTAL_POD_AUTOSCALER */.xG, objects/* SCALED_OBJECT */.zQ) &&
    textAt(specOf(one), 'scaleTargetRef', 'name') === workload.name &&
    workload.type.startsWith(`${textAt(specOf(one), 'scaleTargetRef', 'kind') || 'Deployment'}.`) &&
    textAt(wholeOf(one), 'metadata', 'ownerReferences', 0, 'kind') !== objects/* SCALED_OBJECT */.zQ.kind);
const PAUSED = 'autoscaling.keda.sh/paused-replicas';
/** Pods that wait for their traffic are idle: an autoscaler would remove them just before it comes. */
const hold = (scaler) => isA(scaler, objects/* SCALED_OBJECT */.zQ)
    ? kubectl('annotate', scaler, '--overwrite', `${PAUSED}="$replicas"`)
    : patchWith(scaler, '{"spec":{"minReplicas":$replicas,"maxReplicas":$replicas}}');
/** With the range of `like`. */
const free = (scaler, like = scaler) => {
    const isKeda = isA(scaler, objects/* SCALED_OBJECT */.zQ);
    const keys = isKeda ? ['minReplicaCount', 'maxReplicaCount'] : ['minReplicas', 'maxReplicas'];
    const spec = Object.fromEntries(keys.map((key) => [key, numberAt(specOf(like), key)]));
    return [patch(scaler, { spec }), ...(isKeda ? [kubectl('annotate', scaler, `${PAUSED}-`)] : [])];
};
/** A GitOps tool would recreate the controller's resource during the cutover. */
const ownerNotes = (sources) => {
    const owners = sources.flatMap((source) => {
        const owner = (0,objects_owner/* ownerOf */.bf)(source.content, []);
        return owner === null ? [] : [[(0,objects_owner/* ownerText */.dP)(owner), titleOf(source)]];
    });
    return [...new Map(owners.toReversed())].map(([owner, title]) => `\`${title}\` is managed by ${owner}. Suspend syncing until your manifests match the cluster after the cutover.`);
};
const scriptOf = ({ moves }) => [
    '#!/bin/sh\nset -eux',
    ...moves
        .filter(({ commands }) => commands.length > 0)
        .map(({ why, commands }, index) => [`# ${index + 1}. ${why}`, ...commands].join('\n')),
].join('\n\n');

;// CONCATENATED MODULE: ./lib/migrate/print/report.js








const TITLES = [
    ['by-hand', 'Manual steps'],
    ['lost', 'Not supported'],
    ['changed', 'Changed behaviour'],
];
const WITHOUT_CONTROLLER = [
    'A rollout starts from the workflow and lasts as long as its job. Changing the Deployment or a ConfigMap in another way does not start a canary.',
    'Missing data does not count as a failed check. The step waits, and rolls back after `no-data-timeout`.',
    'A bad version is rolled back immediately, not at the next interval.',
    'If the runner dies, the canary keeps its traffic until the watchdog, a sweep or the next run recovers it.',
];
const report_text = (message) => (0,inline/* toMarkdown */.l6)((0,inline/* prose */.CS)(message));
const bullets = (lines) => lines.map((line) => `- ${report_text(line)}`).join('\n');
const table = (rows) => (0,markdown_table/* markdownTable */.Q)(rows, { alignDelimiters: false });
const hasController = ({ tool, files }) => files.length > 0 && ['Flagger', 'Argo Rollouts'].includes(tool);
const whereOf = ({ field }) => `${(0,report_escape/* markdownCode */.D9)(placeOf(field))} ${(0,report_escape/* markdownCode */.D9)(pathText(field).replace(/^spec\./, ''))}`;
/** In file order. Fields with the same note share one row. */
const groupsOf = (rows, fate) => {
    const noted = new Set(fate === 'carried' ? rows.filter((row) => row.fate !== fate).map(whereOf) : []);
    const sorted = rows
        .filter((row) => row.fate === fate && !noted.has(whereOf(row)))
        .sort((one, other) => placeOf(one.field).localeCompare(placeOf(other.field), 'en', { numeric: true }));
    return [...Map.groupBy(sorted, (row) => row.text)].map(([said, all]) => [said, [...new Set(all.map(whereOf))]]);
};
const rowBlocks = ({ rows }, isForLog) => {
    const blockOf = (fate) => {
        const groups = groupsOf(rows, fate);
        if (groups.length === 0)
            return [];
        if (isForLog)
            return [groups.map(([said, places]) => `${places.join('\n')}\n    ${report_text(said)}`).join('\n')];
        return [table([['Source', 'Notes'], ...groups.map(([said, places]) => [places.join('<br>'), report_text(said)])])];
    };
    return [
        ...TITLES.flatMap(([fate, title]) => blockOf(fate).flatMap((block) => [`#### ${title}`, block])),
        ...(isForLog ? [] : blockOf('carried')).map((block) => `<details><summary>Converted</summary>\n\n${block}\n\n</details>`),
    ];
};
const leavingBlocks = (migration) => {
    const { leaving, tool } = migration;
    if (!hasController(migration))
        return [];
    const title = `#### Cutover from ${tool}`;
    const danger = `Do not simply delete the ${tool === 'Flagger' ? 'Canary' : 'Rollout'}, because that also deletes the serving pods.`;
    if (leaving === null)
        return [title, `${danger} Run \`migrate\` with \`from: cluster\` to get a cutover script.`];
    if (!leaving.ok)
        return [title, `⚠️ No cutover script was generated. ${report_text(leaving.problem)} ${danger}`];
    const { before, after } = leaving.value;
    return [
        title,
        'Before:',
        bullets(['Pause releases, and make sure there is capacity for a second set of pods.', ...before]),
        'Save this script and run it with `sh`. It stops at the first failing command, and traffic is served at every point. After a failure, fix the cause and continue manually from that line.',
        (0,report_escape/* markdownFence */.p0)(scriptOf(leaving.value), 'sh'),
        'Afterwards:',
        bullets([...after, 'Run the workflow, review the plan, then remove `command: plan`.']),
    ];
};
const migrationText = (migration, isForLog) => {
    const { name, tool, field, files, warnings } = migration;
    return [
        `### ${(0,report_escape/* markdownCode */.D9)(name)} from ${tool}, ${(0,report_escape/* markdownCode */.D9)(placeOf(field))}`,
        ...(files.length === 0 ? ['⛔ This release cannot be converted as it is.'] : []),
        ...files.flatMap((file) => [(0,report_escape/* markdownCode */.D9)(file.path), (0,report_escape/* markdownFence */.p0)(file.text, 'yaml')]),
        ...warnings.map((warning) => `⚠️ ${report_text(warning)}`),
        ...rowBlocks(migration, isForLog),
        ...leavingBlocks(migration),
    ].join('\n\n');
};
const counted = (count, what) => `${count} ${what}${count === 1 ? '' : 's'}`;
const headlineOf = ({ migrations }) => {
    const done = migrations.filter(({ files }) => files.length > 0);
    const tasks = done.reduce((sum, { rows }) => sum + groupsOf(rows, 'by-hand').length, 0);
    const some = done.length === migrations.length ? '' : `${done.length} of `;
    return `${some}${counted(migrations.length, 'release')} converted, with ${counted(tasks, 'manual step')}. Nothing was changed`;
};
/** Credential fields are never quoted. This masks credentials that appear in other fields. */
const withoutSecrets = (block) => (0,redact/* pieceRedactor */.V)((0,credentials/* credentialsIn */.Wr)(block))(block);
const blocksOf = (translation, isForLog) => {
    const { migrations, skipped } = translation;
    return [
        `⚪ **${headlineOf(translation)}**`,
        ...migrations.map((one) => migrationText(one, isForLog)),
        ...(skipped.length === 0
            ? []
            : [
                `### Not converted\n\n${skipped.map(({ place, why }) => `- ${(0,report_escape/* markdownCode */.D9)(place)}: ${report_text(why)}`).join('\n')}`,
            ]),
        ...(migrations.some(hasController) ? [`### Without a controller\n\n${bullets(WITHOUT_CONTROLLER)}`] : []),
    ].map(withoutSecrets);
};
/** Whole releases only, as many as a job summary takes. */
const summaryOf = (translation) => {
    const all = blocksOf(translation, false);
    let room = report_document/* SUMMARY_LIMIT */.Jt.maximum;
    const shown = all.filter((block) => {
        room -= report_document/* SUMMARY_LIMIT */.Jt.size(block);
        return room >= 0;
    });
    const rest = shown.length < all.length
        ? ['⚠️ The rest exceeds the job summary limit and is in the log. Set `deployment` to convert one release.']
        : [];
    return `${[...shown, ...rest].join('\n\n')}\n`;
};
/** Markdown without tables, whose rows would be too wide for a console. */
const logOf = (translation) => blocksOf(translation, true).slice(1).join('\n\n');

;// CONCATENATED MODULE: ./lib/migrate/row.js



const rowOf = (fate) => (field, text, config = {}) => ({ fate, field, text: text.replace(/\?\.$/, '?'), config });
const byHand = rowOf('by-hand');
const lost = rowOf('lost');
const changed = rowOf('changed');
const carried = rowOf('carried');
const becomes = (field, config) => carried(field, (0,words/* listed */.KE)(Object.keys(config)), config);
const remark = (row) => ({ ...row, isRemark: true });
/** Returns no row for an invalid duration, so that it is listed as unrecognised. */
const becomesDuration = (field, key) => {
    const duration = durationAt(field);
    return duration === null ? [] : [becomes(field, { [key]: (0,durations/* formatDuration */.a3)(duration) })];
};
const fatesIn = (field, fates) => fates.flatMap(([names, make, text]) => names
    .split(' ')
    .map((name) => at(field, ...name.split('.')))
    .filter(isGiven)
    .map((one) => make(one, text)));
/** As a workflow has it. */
const expression = (text) => `\${{ ${text} }}`;
const begins = (path, start) => start.every((key, index) => path[index] === key);
const isEmpty = (field) => field.value === '' || (typeof field.value === 'object' && partsOf(field).length === 0);
/**
 * Adds a row for each part of `field` that has none, so that fields of newer controller versions are never dropped
 * silently.
 */
const unaccounted = (field, rows) => {
    const own = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
    if (own.some((row) => begins(field.path, row.field.path)))
        return [];
    if (isEmpty(field))
        return [carried(field, 'Empty.')];
    const within = rows.filter((row) => row.field.source === field.source && begins(row.field.path, field.path));
    const parts = partsOf(field);
    return parts.length > 0 && (within.length > 0 || parts.every(isEmpty))
        ? parts.flatMap((part) => unaccounted(part, within))
        : [
            byHand(field, 'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.'),
        ];
};

;// CONCATENATED MODULE: ./lib/migrate/alerts.js


const TEAMS = ['teams-webhook', 'the URL of a Microsoft Teams workflow'];
/** By the controllers' provider names: our input, and what its secret holds. */
const RECEIVERS = {
    slack: ['slack-webhook', "the channel's incoming webhook URL (or use `slack-token` for one live message)"],
    msteams: TEAMS,
    teams: TEAMS,
    event: ['events-webhook', "this URL. The payload is a CloudEvent, not Flagger's format"],
};
/** The controller's webhook URL is a secret, and is never read. */
const alertRow = (field, type) => {
    const [input, what] = entryIn(RECEIVERS, type) ?? [];
    if (input === undefined)
        return byHand(field, 'Send this notification from a step after the release, using the outputs `status` and `reason`.');
    const secret = input.toUpperCase().replace('-', '_');
    return {
        ...byHand(field, `Create the secret \`${secret}\` with ${what}. A release has one such destination, which is also notified of successful rollouts.`),
        inputs: { [input]: expression(`secrets.${secret}`) },
    };
};

// EXTERNAL MODULE: ./lib/rollout/model/cohort-text.js
var cohort_text = __webpack_require__(4264);
;// CONCATENATED MODULE: ./lib/migrate/course.js
// The steps of a translated release.




const MINUTE = 60_000;
/** Used if the source has no partial traffic step. */
const LOW_WEIGHT = 10;
const HOUR = 60 * MINUTE;
/** The default of `timeout`, less an hour for pods and promotion. */
const FITS_MS = 4 * HOUR;
const APPROVAL = 'The step gets `approval: true`. Approve with `/canary resume` or `command: resume`. Without approval, it rolls back after `approval-timeout` (default 1h).';
const BEFORE_USERS = 'To require approval before the job starts, give it an `environment` with required reviewers.';
/** The other tools accept a weight finer than one pod, so it must be accepted here too. */
const byPodsRow = (field) => changed(field, 'Without a router, traffic is split by pod count and stable keeps all its pods. With `allow: rounding`, one pod may get more than the first weight. The plan shows the actual share.', { route: 'replicas', allow: ['rounding'] });
const keysOf = (steps) => {
    const all = steps.map(({ weight, intervalMs, approval }) => ({
        weight,
        interval: (0,durations/* formatDuration */.a3)(intervalMs || MINUTE),
        ...(approval ? { approval } : {}),
    }));
    const interval = all[0]?.interval ?? '';
    return all.every((step) => step.interval === interval && !('approval' in step))
        ? { weights: all.map(({ weight }) => weight).join(', '), interval }
        : { steps: all };
};
/** A release that needs more than the default `timeout`. */
const timeoutRows = (field, total) => {
    const long = `The steps take \`${(0,durations/* formatDuration */.a3)(total)}\` and occupy a runner throughout, but GitHub-hosted jobs stop after 6h. Shorten the steps, use a self-hosted runner with \`timeout-minutes\`, or keep the controller.`;
    return total > FITS_MS ? [remark(byHand(field, long, { timeout: (0,durations/* formatDuration */.a3)(total + HOUR) }))] : [];
};
/** The steps in their shortest form, and their total duration. `isGated`: approval is required even without a step. */
const courseRows = (field, steps, isGated = false) => {
    if (steps.every(({ weight }) => weight === 0) && (isGated || steps.length > 0))
        return [
            remark(changed(field, `The source has no partial traffic step, so a ${LOW_WEIGHT}% step is added.`)),
            ...courseRows(field, [...steps, { weight: LOW_WEIGHT, intervalMs: MINUTE, approval: isGated }]),
        ];
    if (steps.length === 0)
        return [
            remark(changed(field, 'The source has no partial traffic step, so the default `weights` apply, for one minute each.', {
                interval: '1m',
            })),
        ];
    const total = steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0);
    return [remark(becomes(field, keysOf(steps))), ...timeoutRows(field, total)];
};
const SWITCH = "Converted to `route: selector`, which switches the Service's selector. Before the switch, only `checks`, `load` and pod health apply. `metrics` are analysed after it, while the old version is kept for an instant rollback.";
/** Blue-green without a router. `isGated`: the switch needs approval. */
const switchRows = (field, beforeMs, afterMs, isGated) => {
    const [interval, kept] = [(0,durations/* formatDuration */.a3)(beforeMs), (0,durations/* formatDuration */.a3)(afterMs)];
    const steps = isGated
        ? {
            steps: [
                { weight: 0, interval, approval: true },
                { weight: 100, interval: kept },
            ],
        }
        : { strategy: 'blue-green', interval, 'keep-stable': kept };
    return [remark(changed(field, SWITCH, { route: 'selector', ...steps })), ...timeoutRows(field, beforeMs + afterMs)];
};
/** Why a weight cannot follow the steps so far; null: it can. */
const unfit = (weight, before, byPods) => {
    if (weight < (before.at(-1)?.weight ?? 0))
        return 'Not converted, because weights can only increase.';
    return byPods && weight >= 100
        ? 'With replica-based splitting, the canary never gets all traffic. Stable is updated instead.'
        : null;
};
/** One cookie among others, as the documentation of Flagger writes it: `^(.*?;)?(type=insider)(;.*)?$`. */
const ONE_COOKIE = /^\^?(?:\(\.\*\??; ?[*?]?\)\?|\.\*)?\(?([\w-]+)=([\w-]+)\)?(?:\(;\.\*\)\?|\.\*)?\$?$/;
const cohortOf = (kind, name, value) => cohort_text/* COHORT_NAME */.gs.test(name) && cohort_text/* COHORT_VALUE */.q1.test(value) ? `${kind} ${name}=${value}` : null;
/** A header with `exact` or `regex`, as `match` and `preview` take it; null: it stands for more than one value. */
const cohortIn = (header, matcher, isNginx = false) => {
    const [exact, regex] = [textAt(matcher, 'exact'), textAt(matcher, 'regex')];
    if (header.toLowerCase() !== 'cookie')
        return cohortOf('header', header, exact || regex.replace(/^\^(.*)\$$/, '$1'));
    // Only for ingress-nginx is `exact` a cookie's name (flagger 1.44.0, pkg/router/ingress.go); elsewhere it is the header.
    const [, name = isNginx ? exact : '', value = 'always'] = ONE_COOKIE.exec(exact || regex) ?? [];
    return cohortOf('cookie', name, value);
};
const ONE_COHORT = 'Users can only be selected by one exact header or cookie value, as `header NAME=VALUE` or `cookie NAME=VALUE`. Have your CDN or login service set one for the whole group.';

;// CONCATENATED MODULE: ./lib/migrate/release.js




/** null: it names a Deployment. */
const otherWorkload = (reference) => ['', 'Deployment'].includes(textAt(reference, 'kind'))
    ? null
    : lost(reference, `Only Deployments and Knative Services are supported, not \`${textAt(reference, 'kind')}\`.`);
const partial = (field, what) => byHand(field, `The object has no ${what}. If it is a patch, pass the output of \`kustomize build\` in \`from\`.`);
const REPOSITORY = /^[a-z0-9][\w.:/-]*$/;
/** The image that a workflow would build for these pods. */
const imageRow = (field, template, name) => {
    const containers = template === null ? [] : itemsOf(at(template, 'spec', 'containers'));
    const own = containers.find((one) => textAt(one, 'name') === name) ?? containers[0];
    const found = own === undefined
        ? ''
        : textAt(own, 'image')
            .replace(/@.*/, '')
            .replace(/:[^:/]*$/, '');
    const container = own !== undefined && containers.length > 1 ? textAt(own, 'name') : '';
    const isKnown = REPOSITORY.test(found);
    const repository = isKnown ? found : `ghcr.io/${expression('github.repository')}`;
    const image = `${REPOSITORY.test(container) ? `${container}=` : ''}${repository}:${expression('github.sha')}`;
    const row = isKnown
        ? carried(field, '`image`, tagged with the commit SHA.')
        : byHand(field, 'The sources do not name the image. Correct `image` in the workflow.');
    return { ...remark(row), inputs: { image } };
};
/** Of a reference to a Deployment. */
const deploymentRows = (reference, { sources }, prefix = '') => {
    const name = textAt(reference, 'name');
    const deployment = named(sources, reference.source, objects/* DEPLOYMENT */.uH, name);
    return [
        becomes(at(reference, 'name'), { deployment: `${prefix}${name}` }),
        ...fatesIn(reference, [['apiVersion kind', carried, '`deployment`']]),
        imageRow(at(reference, 'name'), deployment === null ? null : at(specOf(deployment), 'template'), name),
    ];
};
const namespaceRow = (source) => {
    const field = at(wholeOf(source), 'metadata', 'namespace');
    const { namespace } = source;
    // In the workflow an expression would be evaluated.
    return namespace === null || namespace.includes('{')
        ? byHand(field, 'The object has no namespace. Add `namespace` to the workflow, unless the kubeconfig context already sets it.')
        : { ...carried(field, '`namespace`'), inputs: { namespace } };
};
const notRead = (field, kind, name) => byHand(field, `Not converted, because the ${kind} \`${name}\` was not found. ${field.source.file === null ? 'Check that it exists and that RBAC allows listing it.' : 'Add its file to `from`, or use `from: cluster`.'}`);
/** The values by which a release, or the Deployment of this name, selects its pods. */
const appsOf = (source, deployment, { sources }) => [source, named(sources, source, objects/* DEPLOYMENT */.uH, deployment) ?? source]
    .flatMap((one) => partsOf(at(specOf(one), 'selector', 'matchLabels')))
    .map((label) => textAt(label));

// EXTERNAL MODULE: ./lib/rollout/model/load.js
var load = __webpack_require__(78943);
// EXTERNAL MODULE: ./lib/util/pod-path.js
var pod_path = __webpack_require__(13815);
;// CONCATENATED MODULE: ./lib/migrate/flagger/provider.js




/** By the provider's name before its version: flagger 1.44.0, pkg/router/factory.go. */
const ROUTES = {
    gatewayapi: 'httproute',
    istio: 'virtualservice',
    traefik: 'traefikservice',
    contour: 'httpproxy',
    gloo: 'routetable',
    smi: 'trafficsplit',
    linkerd: 'trafficsplit',
    osm: 'trafficsplit',
    appmesh: 'virtualrouter',
    nginx: 'nginx',
    skipper: 'skipper',
    apisix: 'apisixroute',
};
/** With these the route is the user's own, and a field names it. */
const NAMED_BY = { nginx: 'ingressRef', skipper: 'ingressRef', apisix: 'routeRef' };
/** A controller setting from its Deployment or HelmRelease; '' if it is absent or they disagree. */
const settingOf = (sources, flag, key) => {
    const found = sources.flatMap((source) => {
        const spec = specOf(source);
        const given = isA(source, objects/* DEPLOYMENT */.uH)
            ? itemsOf(at(spec, 'template', 'spec', 'containers'))
                .filter((container) => textAt(container, 'name') === 'flagger')
                .flatMap((container) => [...itemsOf(at(container, 'command')), ...itemsOf(at(container, 'args'))])
                .map((word) => new RegExp(`^--?${flag}=(.*)`).exec(textAt(word))?.[1] ?? '')
            : [source.type.startsWith('HelmRelease.') && source.name === 'flagger' ? textAt(spec, 'values', key) : ''];
        // A host without dots is a Service in the controller's namespace.
        const suffix = source.namespace === null ? '' : `.${source.namespace}.svc`;
        return given
            .filter(Boolean)
            .map((value) => value.replace(/^https?:\/\/[\w-]+(?=[:/]|$)/, (host) => `${host}${suffix}`));
    });
    return new Set(found).size === 1 ? (found[0] ?? '') : '';
};
const metricsServerOf = (spec, sources) => textAt(spec, 'metricsServer') || settingOf(sources, 'metrics-server', 'metricsServer');
/** Without its version; '' if unknown. */
const providerOf = (spec, sources) => {
    const said = textAt(spec, 'provider') || settingOf(sources, 'mesh-provider', 'meshProvider');
    if (said !== '')
        return said.split(':')[0] ?? '';
    const owned = sources.filter((one) => isOwnedBy(one, spec.source));
    const kinds = owned.map(({ type }) => type.split('.')[0]?.toLowerCase());
    const made = Object.keys(ROUTES).find((provider) => kinds.includes(ROUTES[provider]));
    if (made !== undefined)
        return made;
    if (owned.some((one) => isGiven(at(wholeOf(one), 'metadata', 'annotations', 'nginx.ingress.kubernetes.io/canary'))))
        return 'nginx';
    if (isGiven(at(spec, 'service', 'gatewayRefs')))
        return 'gatewayapi';
    return isGiven(at(spec, 'service', 'gateways')) ? 'istio' : '';
};
/** The Service that callers know: pkg/apis/flagger/v1beta1/canary.go, `GetServiceNames`. */
const apexOf = (spec) => textAt(spec, 'service', 'name') || textAt(spec, 'targetRef', 'name');
/** A TrafficSplit needs a backend other than the Service that it splits. */
const stableServiceOf = (spec, provider) => entryIn(ROUTES, provider) === 'trafficsplit' ? `${apexOf(spec)}-primary` : apexOf(spec);
const routeRow = (spec, provider) => {
    const field = at(spec, 'provider');
    if (provider === 'kubernetes')
        return carried(field, '`route`');
    if (provider === 'knative')
        return carried(field, 'A Knative Service is its own route.');
    if (provider === 'kuma')
        return byHand(field, "Kuma's TrafficRoute is not supported. Create a MeshHTTPRoute, and set it as `route`.");
    const [kind, reference] = [entryIn(ROUTES, provider), entryIn(NAMED_BY, provider)];
    if (kind === undefined)
        return byHand(field, "The sources do not name the router (Flagger's `-mesh-provider`). Without `route`, the action discovers it from the Service.");
    return becomes(field, {
        route: `${kind}/${reference === undefined ? apexOf(spec) : textAt(spec, reference, 'name')}`,
    });
};
const routeRows = (spec, provider) => [
    routeRow(spec, provider),
    ...fatesIn(spec, [
        entryIn(NAMED_BY, provider) === undefined
            ? [
                'ingressRef routeRef',
                byHand,
                'If this object splits traffic, set `route` to `nginx/NAME`, `skipper/NAME` or `apisixroute/NAME`.',
            ]
            : ['ingressRef routeRef', carried, '`route`'],
    ]),
    ...(provider === 'knative'
        ? []
        : [becomes(at(spec, 'service', 'name'), { service: stableServiceOf(spec, provider) })]),
];

;// CONCATENATED MODULE: ./lib/migrate/flagger/load.js
// Translates the load tester's `hey` commands to `load`.






const TOOL = /^(?:hey|ghz|wrk2?|k6|vegeta|ab|fortio|siege)\s/;
const commandOf = (hook) => textAt(hook, 'metadata', 'cmd');
const isLoadTest = (hook) => ['', 'rollout', 'pre-rollout'].includes(textAt(hook, 'type')) && TOOL.test(commandOf(hook));
// The flags and their defaults: rakyll/hey 0003fee, hey.go.
const WITH_VALUE = ['z', 'n', 'c', 'q', 'm', 'H', 'A', 'T', 't', 'o', 'd', 'D', 'a', 'host', 'cpus'];
const WITHOUT_VALUE = ['disable-keepalive', 'disable-compression', 'disable-redirects'];
const WORKERS = 50;
const TIMEOUT_SECONDS = 20;
const LONGEST_TIMEOUT_SECONDS = 30;
/** For `hey` without a rate limit. */
const MODERATE_RATE = 5;
const WORD = /(?:'[^']*'|"[^"$`\\]*"|[^\s'"$`\\;&|<>()])+/g;
/** null: it is another tool, needs a shell, or has an unknown flag. */
const parseHey = (command) => {
    const text = command.replaceAll('\\\n', ' ');
    const [tool, ...words] = (text.match(WORD) ?? []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
    const url = words.pop() ?? '';
    if (tool !== 'hey' || text.replace(WORD, '').trim() !== '' || !/^http:/.test(url) || !URL.canParse(url))
        return null;
    const flags = [];
    while (words.length > 0) {
        const [, name = '', inline] = /^--?([\w-]+)(?:=(.*))?$/s.exec(words.shift() ?? '') ?? [];
        const value = WITH_VALUE.includes(name) ? (inline ?? words.shift()) : undefined;
        if (value !== undefined)
            flags.push([name, value]);
        else if (!WITHOUT_VALUE.includes(name))
            return null;
    }
    return { flags, url: new URL(url) };
};
const flagOf = ({ flags }, name) => flags.findLast(([one]) => one === name)?.[1] ?? '';
const methodOf = (hey) => flagOf(hey, 'm').toUpperCase() || 'GET';
const headersOf = ({ flags }) => flags.flatMap(([name, value]) => (['H', 'A'].includes(name) && !/^host:/i.test(value) ? [value] : []));
const isDirect = ({ url }, spec) => [apexOf(spec), `${apexOf(spec)}-canary`].includes(url.hostname.split('.')[0] ?? '');
/** Parameters, bodies and headers can hold secrets, and are never printed. */
const readHey = (hook) => {
    const [hey, spec] = [parseHey(commandOf(hook)), specOf(hook.source)];
    if (hey === null)
        return (0,units/* problem */.CC)('Only a single `hey` command over HTTP converts. List its requests in `load`, or run it as a Job in `checks`');
    if (!['GET', 'HEAD'].includes(methodOf(hey)) || flagOf(hey, 'd') !== '' || flagOf(hey, 'D') !== '')
        return (0,units/* problem */.CC)('`load` also sends each request to stable. If that is safe, add it with its `method` and `body`');
    if (hey.url.username !== '' || flagOf(hey, 'a') !== '' || headersOf(hey).some((one) => /^authorization:/i.test(one)))
        return (0,units/* problem */.CC)('The API server does not forward `Authorization`. Add it to `load`, with `load-url` and `load-headers`');
    if (hey.url.search !== '' || !(0,pod_path/* isPodPath */.p)(hey.url.pathname))
        return (0,units/* problem */.CC)('Its URL has parameters, which may be secret, or special characters. Add its path to `load`');
    if (isDirect(hey, spec) && (hey.url.port || '80') !== (textAt(spec, 'service', 'port') || hey.url.port || '80'))
        return (0,units/* problem */.CC)("It does not use the Service's main port. Add it to `load`, with the pod's `port`");
    return (0,units.ok)(hey);
};
const WITHOUT_USERS = 'They do not count for `metrics`: if the service has no users, remove `metrics` or set `on-no-data: ignore`.';
const convertedRow = (hook, hey, mostRate) => {
    // `-q` is per worker.
    const asked = Math.ceil((numberIn(flagOf(hey, 'q')) ?? 0) * (numberIn(flagOf(hey, 'c')) ?? WORKERS));
    const rate = Math.min(mostRate, asked > 0 ? asked : MODERATE_RATE);
    const seconds = Math.min(LONGEST_TIMEOUT_SECONDS, (numberIn(flagOf(hey, 't')) ?? TIMEOUT_SECONDS) || Infinity);
    const method = methodOf(hey) === 'GET' ? {} : { method: methodOf(hey) };
    const request = { path: hey.url.pathname, ...method, rate, within: `${seconds}s` };
    const hasHeaders = headersOf(hey).length > 0;
    const tasks = [
        ...(isDirect(hey, specOf(hook.source))
            ? []
            : ['Requests bypass the router, so check that the pods serve this path.']),
        ...(hasHeaders ? ['Create the secret `LOAD_HEADERS` with one `Name: value` per line.'] : []),
    ];
    const instead = rate === asked ? '' : ` (was ${asked > 0 ? asked : 'unlimited'})`;
    const text = `Converted to \`load\`, which sends ${rate} requests/s${instead} to each version until the last step, through \`pods/proxy\`, and compares the responses. ${WITHOUT_USERS}`;
    return {
        ...(tasks.length > 0 ? byHand : changed)(hook, [...tasks, text].join(' '), { load: [request] }),
        ...(hasHeaders && { inputs: { 'load-headers': expression('secrets.LOAD_HEADERS') } }),
    };
};
/** The converted tests share the rate limit of `load`. */
const loadRows = (hooks, provider) => {
    if (provider === 'knative')
        return hooks.map((hook) => byHand(hook, '`load` does not support Knative. Run the load test as a Job in `checks`.'));
    const read = hooks.map((hook) => ({ hook, hey: readHey(hook) }));
    const mostRate = Math.max(1, Math.floor(load/* MOST_LOAD_RATE */.kQ.proxy / read.filter(({ hey }) => hey.ok).length));
    return read.map(({ hook, hey }) => hey.ok ? convertedRow(hook, hey.value, mostRate) : byHand(hook, `The load test is not converted. ${hey.problem}.`));
};

// EXTERNAL MODULE: ./lib/config/metrics/syntax.js
var syntax = __webpack_require__(24673);
// EXTERNAL MODULE: ./lib/promql/tree.js + 4 modules
var tree = __webpack_require__(46099);
// EXTERNAL MODULE: ./node_modules/yaml/dist/index.js
var dist = __webpack_require__(38815);
;// CONCATENATED MODULE: ./lib/migrate/print/check.js



const CONFIG_PATH = '.github/canary.yml';
const yamlOf = (keys) => {
    const document = new dist/* Document */.yo(keys, { aliasDuplicateObjects: false });
    const steps = document.get('steps');
    if ((0,dist/* isSeq */.oP)(steps))
        (0,dist/* visit */.YR)(steps, {
            Map: (_, step) => {
                step.flow = true;
            },
        });
    return document.toString({ lineWidth: 0 });
};
/** What the runner could put in for an expression. */
const sampleValue = (expression) => {
    if (/_HEADERS\b/.test(expression))
        return 'X-Name: value';
    if (/_ACCOUNT\b/.test(expression))
        return '1';
    return /_(?:URL|WEBHOOK)\b/.test(expression) ? 'https://example.com/a' : 'v1';
};
/** What a release would say of these, before it looks at a cluster. */
const check = (config, given, catalogue) => {
    // An image or a manifest that the workflow makes is known only when it runs.
    const { manifest: _, image = '$', ...others } = given;
    const inputs = Object.entries({ ...others, image: image.includes('$') ? 'example.com/app:1' : image }).map(([name, text]) => [name, text.replace(/\$\{\{.*?\}\}/g, sampleValue)]);
    const file = { path: CONFIG_PATH, text: yamlOf(config) };
    const read = (0,config_read/* readSpec */.O)({ inputs: Object.fromEntries(inputs), unknownInputs: [], file }, catalogue);
    return { issues: 'issues' in read ? read.issues : [], warnings: read.warnings.map(position/* renderFinding */.Kj) };
};

// EXTERNAL MODULE: ./lib/config/inputs/inputs.js + 1 modules
var inputs = __webpack_require__(9680);
;// CONCATENATED MODULE: ./lib/migrate/print/settle.js
// Merges rows into a configuration, and drops those that fail validation.





const keysIn = (row) => ({ ...row.config, ...row.inputs });
const refusedRow = (row, text) => ({ ...row, ...byHand(row.field, text), inputs: {} });
/** If the controller has one value per metric or step and we have one in total, the first wins. */
const withoutRivals = (rows) => {
    const first = new Map();
    return rows.map((row) => {
        const single = Object.entries(keysIn(row)).filter(([, value]) => !Array.isArray(value));
        const taken = single.filter(([key, value]) => (first.get(key) ?? value) !== value).map(([key]) => key);
        if (taken.length > 0)
            return refusedRow(row, `Not converted. A release has only one ${(0,words/* listed */.KE)(taken.slice(0, 1))}, and an earlier field set a different value.`);
        for (const [key, value] of single)
            first.set(key, value);
        return row;
    });
};
/** A controller may split traffic on several kinds of router at once. */
const withOneRouter = (rows, { routeKinds }) => {
    const routerOf = ({ config = {} }) => routeKinds.find(({ aliases }) => aliases.includes(String(config['route']).split('/')[0] ?? ''))?.router;
    const first = rows.map(routerOf).find((router) => router !== undefined);
    const text = `Not converted. A rollout uses one router, here \`${first}\`. Requests through this route stay on stable. See the plan for what that requires.`;
    return rows.map((row) => ((routerOf(row) ?? first) === first ? row : refusedRow(row, text)));
};
const withOwnNames = (items) => {
    const names = items.map((item) => (0,shape/* textOf */.b6)((0,shape/* fieldsOf */.Pf)(item)['name']));
    return items.map((item, index) => {
        const earlier = names.slice(0, index).filter((name) => name !== null && name === names[index]).length;
        return earlier === 0 ? item : { ...item, name: `${names[index]} (${earlier + 1})` };
    });
};
const joined = (values) => {
    if (!Array.isArray(values[0]))
        return values[0] ?? null;
    const all = values.flat();
    const items = [...new Map(all.map((item) => [(0,shape/* canonical */.$N)(item), item])).values()];
    return items.length === 1 && typeof items[0] === 'string' ? items[0] : withOwnNames(items);
};
/** In the order of the documentation. */
const merged = (all) => {
    const rank = (key) => inputs/* INPUTS */.mc.findIndex(({ name }) => name === key);
    const keys = [...new Set(all.flatMap(Object.keys))].sort((one, other) => rank(one) - rank(other));
    const valuesOf = (key) => all.filter((one) => key in one).map((one) => one[key] ?? null);
    return Object.fromEntries(keys.map((key) => [key, joined(valuesOf(key))]));
};
/** `language` is only needed when `store` is set. */
const withoutLanguage = (config) => 'metrics' in config
    ? { ...config, metrics: config['metrics'].map(({ language: _, ...metric }) => metric) }
    : config;
const settle_keysOf = (rows) => {
    const config = merged(rows.map((row) => row.config ?? {}));
    const inputs = merged(rows.map((row) => row.inputs ?? {}));
    const whole = 'store' in inputs ? config : withoutLanguage(config);
    const { prometheus, ...rest } = whole;
    // Where credentials go is not for a config file to say.
    const isTrusted = typeof prometheus === 'string' && Object.keys(inputs).some((key) => key.startsWith('prometheus-'));
    return isTrusted ? { config: rest, inputs: merged([inputs, { prometheus }]) } : { config: whole, inputs };
};
const settle_keyOf = ({ at: { file, path } }) => file === CONFIG_PATH ? (path.split(/[.[]/)[0] ?? '') : file;
/** Left out, these would release something else, or with less care than today. */
const NEEDED = ['deployment', 'image', 'metrics', 'steps', 'strategy', 'keep-stable'];
/** The rows' keys that pass validation. A row with an invalid key reports the error instead. */
const settle = (given, catalogue) => {
    const rows = withOneRouter(withoutRivals(given), catalogue);
    const keys = settle_keysOf(rows);
    if (!rows.some((row) => 'deployment' in keysIn(row)))
        return { rows, keys: null, warnings: [] };
    const { issues, warnings } = check(keys.config, keys.inputs, catalogue);
    const [issue] = issues;
    if (issue === undefined)
        return { rows, keys, warnings };
    const key = settle_keyOf(issue);
    const text = `The converted \`${key}\` would be invalid. ${issue.message}.`;
    const isCause = (row) => key in keysIn(row);
    if (!rows.some(isCause))
        return { rows: [...rows, ...rows.slice(0, 1).map((row) => refusedRow(row, text))], keys: null, warnings: [] };
    const rest = rows.map((row) => (isCause(row) ? refusedRow(row, `Not converted. ${text}`) : row));
    return NEEDED.includes(key) ? { rows: rest, keys: null, warnings: [] } : settle(rest, catalogue);
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/arms.js



/** Placeholders for the pod template hashes, which the controller only knows during a rollout. */
const CANARY_HASH = 'HASH_OF_CANARY';
const STABLE_HASH = 'HASH_OF_STABLE';
const sliceOf = (node, query) => query.slice(node?.from ?? 0, node?.to ?? 0);
const matcherNodes = (node) => (0,tree/* nodesOf */.Nh)(node).filter(({ name }) => name === 'UnquotedLabelMatcher');
const matcherOf = (node, query) => {
    const literal = sliceOf(node.getChild('StringLiteral'), query);
    const operator = sliceOf(node.getChild('MatchOp'), query);
    return { label: sliceOf(node.firstChild, query), operator, value: literal.slice(1, -1), quote: literal.charAt(0) };
};
const matcherText = ({ label, operator, value, quote }) => `${label}${operator}${quote}${value}${quote}`;
const OF_POD = /(?:^|_)pod(?:_name)?$/;
const OF_WORKLOAD = /(?:workload|deployment)(?:_name)?$/;
const OF_APP = /^(?:(?:k8s_|destination_)?app|application|app_kubernetes_io_(?:name|instance)|job|rollout|destination_canonical_service)$/;
const OF_SERVICE = /service|svc|backend|upstream|cluster_name|authority|^kubernetes_name$/;
/** On their series `pod` is the proxy's. */
const OF_PROXY = /^(?:nginx_ingress|traefik|envoy|haproxy|kong|apisix|skipper|probe)_/;
/** `-[0-9a-z]+(-[0-9a-z]+)`: what follows a Deployment's name in those of its pods. */
const POD_SUFFIX = String.raw `-\[[^\]]+\]\+(?:\(-\[[^\]]+\]\+\)|-\[[^\]]+\]\+)`;
/** The last place where a name stands as a word: before it may be a namespace of the same name. In a host it is the first. */
const withName = (value, name, instead, suffix = '') => {
    if (!/^[a-z0-9.-]+$/.test(name))
        return null;
    const all = [...value.matchAll(new RegExp(`(?<![a-z0-9{])${name}${suffix}(?![a-z0-9}]|-(?!http|grpc)[a-z])`, 'g'))];
    const found = value.startsWith(`${name}.`) ? all[0] : all.at(-1);
    return found === undefined
        ? null
        : `${value.slice(0, found.index)}${instead}${value.slice(found.index + found[0].length)}`;
};
/** `old-checkout` is another's name, unless a proxy has put the namespace before it. */
const beginsWith = (value, name) => /^(?:\^|\.\*|\{\{namespace\}\}-)?@/.test(withName(value, name, '@') ?? '');
const byPods = (metric) => {
    if (OF_PROXY.test(metric))
        return null;
    return metric.startsWith('istio_') ? 'destination_workload="{{deployment}}"' : 'pod=~"{{pods}}"';
};
/** `checkout.*` would find `checkout-canary` too. */
const isOpen = (value) => /\}\}-?\.[*+]/.test(value);
const byService = (matcher, metric, names) => {
    const [value] = names.services
        .filter((name) => OF_PROXY.test(metric) || beginsWith(matcher.value, name))
        .toSorted((one, other) => other.length - one.length)
        .flatMap((name) => withName(matcher.value, name, '{{service}}') ?? []);
    // ingress-nginx counts the canary's requests under stable's Service.
    if (value === undefined || metric.startsWith('nginx_ingress'))
        return null;
    const isOfRouter = OF_PROXY.test(metric) || /^(?:destination|dst|backend|authority)/.test(matcher.label);
    if (names.byPods || !isOfRouter)
        return byPods(metric);
    if (!isOpen(value))
        return matcherText({ ...matcher, value });
    const others = { ...matcher, operator: '!~', value: '.*{{service}}-canary.*' };
    return `${matcherText({ ...matcher, value })}, ${matcherText(others)}`;
};
/** The matcher rewritten for either version; null if it does not select a version. */
const forEachArm = (matcher, metric, names) => {
    const { label, operator, value } = matcher;
    if (operator.startsWith('!'))
        return null;
    const hasHash = value.includes(CANARY_HASH);
    const isOwn = [names.deployment, ...names.services].includes(value.replace(/^(?:\^|\.\*)|(?:\$|-?\.[*+])$/g, ''));
    if (OF_POD.test(label))
        return hasHash || isOwn || beginsWith(value, names.deployment) ? `${label}=~"{{pods}}"` : null;
    if (hasHash || names.labels[label] === value)
        return byPods(metric);
    const pods = withName(value, names.deployment, '({{pods}})', POD_SUFFIX);
    if (pods !== null)
        return matcherText({ ...matcher, value: pods });
    if (OF_WORKLOAD.test(label))
        return isOwn ? `${label}="{{deployment}}"` : null;
    if (OF_APP.test(label))
        return isOwn || names.apps.includes(value) ? byPods(metric) : null;
    return OF_SERVICE.test(label) ? byService(matcher, metric, names) : null;
};
/** Whether the matcher left stable out under the controller. */
const isOfCanary = ({ label, operator, value }, names) => {
    if (operator.startsWith('!'))
        return /primary|stable/.test(value);
    if (value.includes(CANARY_HASH) || names.labels[label] === value)
        return true;
    if (withName(value, names.canaryService ?? '', '') !== null)
        return true;
    if (names.isShared === true || withName(value, names.deployment, '') === null)
        return false;
    // Flagger's primary is `NAME-primary`, which only an open pattern matches. The Service `NAME` is not the canary's.
    const isOfPods = [OF_POD, OF_WORKLOAD, OF_APP].some((one) => one.test(label)) && !/\.[*+]\$?$/.test(value);
    return isOfPods || withName(value, names.deployment, '', POD_SUFFIX) !== null;
};
/** On one line, without comments; texts stay as they are. */
const compact = (query) => query
    .replace(/("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/g, (found, text, index) => {
    const isAtBracket = /[({]/.test(query.charAt(index - 1)) || /[)}]/.test(query.charAt(index + found.length));
    return text ?? (isAtBracket ? '' : ' ');
})
    .trim();
const CANNOT_TELL = 'its query has no known label that distinguishes canary from stable, so it might measure both together';
const READS_STABLE = 'its query also reads stable. Rewrite it for one version, and compare with `max-increase` or `max-decrease`';
/** With one placeholder for both of its versions, a comparison would be of a version with itself, and never fail. */
const readsStable = (all, { deployment, services }) => {
    const chosen = all.filter(({ operator }) => !operator.startsWith('!'));
    const marks = [deployment, ...services].map((name) => `${name}-primary`);
    return chosen.some(({ label, value, instead }) => marks.some((mark) => value.includes(mark)) ||
        (instead !== null && chosen.some((other) => other.label === label && other.value !== value)));
};
/** Rewrites a query for the controller's canary so that it works for either version. */
const forArms = (written, names) => {
    const text = compact(written);
    const all = matcherNodes((0,tree/* readable */.HD)(text).top).map((node) => {
        const matcher = matcherOf(node, text);
        return {
            ...matcher,
            node,
            instead: forEachArm(matcher, sliceOf(node.parent?.parent?.getChild('Identifier'), text), names),
        };
    });
    if (text.includes(STABLE_HASH) || readsStable(all, names))
        return (0,units/* problem */.CC)(READS_STABLE);
    const query = all.reduceRight((rest, { node, instead }) => instead === null ? rest : `${rest.slice(0, node.from)}${instead}${rest.slice(node.to)}`, text);
    const replaced = new Set(all.filter(({ label, instead }) => instead?.startsWith(`${label}=`) === false).map(({ label }) => label));
    const wasWider = !all.some((one) => isOfCanary(one, names));
    if ((0,syntax/* selectsByVersion */.$Z)(query) && !query.includes(CANARY_HASH))
        return (0,units.ok)({ query, replaced: [...replaced], wasWider });
    return (0,units/* problem */.CC)(query.includes('nginx_ingress')
        ? 'ingress-nginx labels canary and stable differently, so one query cannot cover both. Use `preset: nginx`'
        : `${CANNOT_TELL}. If the app exports these series, add \`pod=~"{{pods}}"\` to each selector`);
};
/** Of two queries that measure the same for the canary and for stable, the one for either version. null: they do not. */
const ofBothArms = (canary, stable, names) => {
    const own = forArms(canary, names);
    if (!own.ok || own.value.wasWider)
        return null;
    const renamed = [
        stable.replaceAll(STABLE_HASH, CANARY_HASH),
        ...['', '-canary'].map((suffix) => stable.replaceAll('-primary', suffix)),
        ...[names.stableService ?? '']
            .filter(Boolean)
            .map((name) => stable.replaceAll(`"${name}"`, `"${names.canaryService}"`)),
    ];
    return renamed.some((one) => one !== stable && compact(one) === compact(canary)) ? own.value : null;
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/prometheus.js
// Translates Prometheus metrics, by what the syntax tree of a query says about its result.









const counterOf = (node, query) => {
    const call = node.getChild('FunctionCallBody')?.getChild('FunctionCall');
    const selector = call?.getChild('FunctionCallBody')?.getChild('MatrixSelector')?.getChild('VectorSelector');
    if (selector === null || selector === undefined)
        return null;
    const around = `${query.slice(node.from, selector.from)}${query.slice(selector.to, node.to)}`.replaceAll(' ', '');
    const metric = sliceOf(selector.getChild('Identifier'), query);
    const isPlain = metric !== '' && !selector.getChild('LabelMatchers')?.getChild('QuotedLabelMatcher');
    if (!isPlain || !/^sum\((?:i?rate|increase)\(\[[^\]]+\]\)\)$/.test(around))
        return null;
    const matchers = matcherNodes(selector).map((one) => matcherOf(one, query));
    return { offset: 0, scale: 1, part: { metric, matchers, around } };
};
const times = (term, factor) => ({
    ...term,
    offset: term.offset * factor,
    scale: term.scale * factor,
});
const combined = (left, operator, right) => {
    if (left.part !== undefined && right.part !== undefined) {
        const isShare = operator === '/' && [left, right].every(({ offset, all }) => offset === 0 && all === undefined);
        return isShare ? { offset: 0, scale: left.scale / right.scale, part: left.part, all: right.part } : null;
    }
    if (operator === '*')
        return left.part === undefined ? times(right, left.offset) : times(left, right.offset);
    if (operator === '-' && left.part === undefined)
        return { ...times(right, -1), offset: left.offset - right.offset };
    return null;
};
/** A fallback value for missing data or no traffic. */
const prometheus_GUARD = /^(?:or(?:on\(\))?vector\([\d.]+\)|>0)$/i;
const termOf = (node, query) => {
    if (node === null)
        return null;
    if (node.name === 'ParenExpr')
        return termOf(node.firstChild, query);
    if (node.name === 'AggregateExpr')
        return counterOf(node, query);
    if (node.name === 'FunctionCall' && sliceOf(node.firstChild, query) === 'scalar')
        return termOf(node.lastChild?.firstChild ?? null, query);
    const number = numberIn(sliceOf(node, query));
    if (number !== null)
        return { offset: number, scale: 0 };
    const { firstChild: first, lastChild: last } = node;
    if (node.name !== 'BinaryExpr' || first === null || last === null)
        return null;
    const left = termOf(first, query);
    if (prometheus_GUARD.test(query.slice(first.to, node.to).replaceAll(' ', '')))
        return left;
    const right = termOf(last, query);
    return left === null || right === null ? null : combined(left, query.slice(first.to, last.from).trim(), right);
};
const OPPOSITE = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };
const selectorText = (metric, matchers) => `${metric}{${[...new Set(matchers.map(matcherText))].join(', ')}}`;
const percentText = (percent) => `${Number(percent.toFixed(6))}%`;
/** A request is in every bucket above its duration, and seconds or bytes are not requests: neither is evidence to count. */
const countsEvents = ({ metric, matchers }) => metric.endsWith('_bucket')
    ? matchers.some(({ label, operator }) => label === 'le' && operator === '=')
    : !/_(?:sum|(?:seconds|bytes)_total)$/.test(metric);
/** A limit on a share of one counter as `requests`, `failures` and `ceiling`; null: it is something else. */
const asCounted = (query, { min, max }) => {
    const term = termOf((0,syntax/* expressionOf */.ez)((0,tree/* readable */.HD)(query).top), query);
    if (term?.part === undefined || term.all === undefined || !countsEvents(term.all))
        return null;
    const { part, all, offset, scale } = term;
    const has = ({ matchers }, one) => matchers.map(matcherText).includes(matcherText(one));
    const [telling, ...more] = part.matchers.filter((one) => !has(all, one));
    const isPart = part.metric === all.metric && part.around === all.around && all.matchers.every((one) => has(part, one));
    if (!isPart || telling === undefined || telling.label === 'le' || telling.value.includes('{{'))
        return null;
    const ends = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - offset) / scale);
    const [least, most] = [Math.min(...ends), Math.max(...ends)];
    const counted = (failures, ceiling) => ({
        requests: selectorText(all.metric, all.matchers),
        failures: selectorText(all.metric, failures),
        ceiling: percentText(100 * ceiling),
    });
    // The direction of the threshold shows whether the numerator counts failures or successes.
    if (least <= 0 && most > 0 && most < 1)
        return counted(part.matchers, most);
    if (!(most >= 1 && least > 0 && least < 1) || more.length > 0)
        return null;
    return counted([...all.matchers, { ...telling, operator: OPPOSITE[telling.operator] ?? '' }], 1 - least);
};
const rootOf = (query) => (0,syntax/* expressionOf */.ez)((0,tree/* readable */.HD)(query).top);
const nameOf = (node, query) => sliceOf(node?.firstChild, query).toLowerCase();
const operandsOf = (node) => {
    if (node.name === 'BinaryExpr')
        return [node.firstChild, node.lastChild].filter((one) => one !== null);
    if (node.name === 'ParenExpr' || node.name === 'UnaryExpr')
        return node.lastChild === null ? [] : [node.lastChild];
    return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};
const isRange = ({ name }) => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumber = ({ name }) => name === 'NumberDurationLiteral';
/** `gone`: labels that an enclosing function removes. */
const isSingle = (node, query, gone = []) => {
    const name = nameOf(node, query);
    if (isNumber(node) || node.name === 'StringLiteral')
        return true;
    if (node.name === 'FunctionCall' && name === 'scalar')
        return true;
    if (node.name === 'AggregateExpr') {
        const modifier = node.getChild('AggregateModifier');
        if (modifier === null)
            return !['topk', 'bottomk', 'count_values'].includes(name);
        const fixed = matcherNodes(node)
            .map((one) => matcherOf(one, query))
            .flatMap(({ label, operator }) => (operator === '=' ? [label] : []));
        const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
        return nameOf(modifier, query) === 'by' && labels.every((one) => [...gone, ...fixed].includes(sliceOf(one, query)));
    }
    if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name))
        return false;
    return operandsOf(node).every((one) => isSingle(one, query, name === 'histogram_quantile' ? ['le'] : gone));
};
/** Whether the query gives at most one series, however many pods there are. */
const givesOneSeries = (query) => {
    const root = rootOf(query);
    // A range vector is not a number, which metric validation reports.
    return root === null || isRange(root) || isSingle(root, query);
};
/** The power to which the value grows with traffic or pods: 1 for a sum, 0 for a ratio of sums or an average. */
const degreeOf = (node, query) => {
    const name = nameOf(node, query);
    if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count'))
        return 1;
    if (node.name === 'FunctionCall' && name.startsWith('histogram_'))
        return name === 'histogram_count' ? 1 : 0;
    if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name))
        return 1;
    const degrees = operandsOf(node).map((one) => degreeOf(one, query));
    const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
    return isRatio ? (degrees[0] ?? 0) - (degrees[1] ?? 0) : Math.max(0, ...degrees);
};
/** Whether the value is a total, which is lower for a version that has less of the traffic. */
const isTotal = (query) => {
    const root = rootOf(query);
    return root !== null && degreeOf(root, query) > 0;
};
/** Whether a longer range changes the value's scale, as with `increase` or `max_over_time`; a rate is per second. */
const dependsOnRange = (query) => (0,tree/* nodesOf */.Nh)((0,tree/* readable */.HD)(query).top)
    .filter(isRange)
    .some((range) => !['rate', 'irate'].includes(nameOf(range.parent?.parent, query)));
const ON_EVIDENCE = 'The canary is compared with stable, so it can be rolled back below your threshold, which is kept as `ceiling`.';
const dryKeys = ({ isDry }) => (isDry ? { 'dry-run': true } : {});
/** Each metric is validated separately, so that an invalid one does not discard the others. */
const accepted = (rows, { world, names }) => {
    const { config, inputs } = settle_keysOf(rows);
    const around = { deployment: names.deployment, prometheus: 'https://example.com' };
    const [issue] = check({ ...around, ...config }, inputs, world.catalogue).issues;
    return issue === undefined ? (0,units.ok)(rows) : (0,units/* problem */.CC)(issue.message);
};
const WIDER = "The query measured stable or both versions. The threshold now applies to the canary alone, so check that it suits the canary's share of traffic.";
/** `> 0` asks only that there is traffic, which holds at any share. */
const ANY_AT_ALL = 1e-9;
const FLOOR = 'it has a minimum on a total, which the canary cannot reach at its first weight. Use a ratio, or add the `query` with a `min` that suits the first weight';
/** A `query` must give one number, so of several series the one that decides is taken: one metric for each end. */
const reduced = (query, { limits, series }) => {
    const { min, max } = limits;
    const [highest, lowest] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
    return [
        ...(min === undefined ? [] : [{ query: `${lowest}(${query})`, min }]),
        ...(max === undefined ? [] : [{ query: `${highest}(${query})`, max }]),
    ];
};
const withRange = (query, range) => range !== undefined && dependsOnRange(query) ? query.replaceAll('{{window}}', range) : query;
const queryRows = (written, limited) => {
    const { name, field, limits, pace, range, series } = limited;
    const query = withRange(written, range);
    const isSingle = givesOneSeries(query) || Object.keys(limits).length === 0;
    const metrics = (isSingle ? [{ query, ...limits }] : reduced(query, limited)).map((keys) => ({
        name,
        language: 'promql',
        ...keys,
        ...pace,
        ...dryKeys(limited),
    }));
    const several = 'The query may return several series, and the controller read only one. Now every series must meet the threshold. Narrow the selector if you need only one.';
    return [
        isSingle || series !== undefined ? carried(field, '`query`', { metrics }) : changed(field, several, { metrics }),
    ];
};
const unwrapped = (node) => (node?.name === 'ParenExpr' ? unwrapped(node.firstChild) : node);
/**
 * A threshold on `CANARY / STABLE` as `max-decrease` and `max-increase`; null: it is something else. A ratio of totals
 * depends on the weight, and is left to the user.
 */
const relativeRow = (limited, { names }) => {
    const { name, field, query, limits, pace, range } = limited;
    const { min, max } = limits;
    const root = unwrapped(rootOf(query));
    if (names.isSwitch === true || root?.name !== 'BinaryExpr' || root.getChild('Div') === null)
        return null;
    const [canary = '', stable = ''] = operandsOf(root).map((one) => sliceOf(unwrapped(one), query));
    const found = ofBothArms(canary, stable, names);
    if (found === null || isTotal(found.query) || !givesOneSeries(found.query))
        return null;
    if ((min ?? max) === undefined || (min !== undefined && (min <= 0 || min >= 1)) || (max ?? 2) <= 1)
        return null;
    const keys = {
        ...(min === undefined ? {} : { 'max-decrease': percentText(100 * (1 - min)) }),
        ...(max === undefined ? {} : { 'max-increase': percentText(100 * (max - 1)) }),
    };
    const metrics = [
        { name, language: 'promql', query: withRange(found.query, range), ...keys, ...pace, ...dryKeys(limited) },
    ];
    return changed(field, `The ratio of canary to stable is now ${(0,words/* listed */.KE)(Object.keys(keys))}, on one query for both versions.`, { metrics });
};
const prometheusMetric = (limited, analysisInput) => {
    const { name, field, limits, series, isLate } = limited;
    const relative = relativeRow(limited, analysisInput);
    if (relative !== null)
        return accepted([relative], analysisInput);
    const found = forArms(limited.query, analysisInput.names);
    if (!found.ok)
        return found;
    const { query, replaced, wasWider } = found.value;
    if ((wasWider || isLate === true) && (limits.min ?? 0) > ANY_AT_ALL && isTotal(query))
        return (0,units/* problem */.CC)(FLOOR);
    if (series === 'any' && Object.keys(limits).length > 1 && !givesOneSeries(query))
        return (0,units/* problem */.CC)('it passes if any series is within a range. Rewrite the query to return one value');
    const counted = asCounted(query, limits);
    const metrics = [{ name, language: 'promql', ...counted, ...dryKeys(limited) }];
    const relabelled = `The query now selects each version by pod or workload instead of ${(0,words/* listed */.KE)(replaced)}. The plan checks that your series have that label.`;
    const rows = [
        ...(counted === null
            ? queryRows(query, limited)
            : [changed(field, `Converted to \`requests\` and \`failures\`. ${ON_EVIDENCE}`, { metrics })]),
        ...(replaced.length > 0 ? [changed(field, relabelled)] : []),
        ...(wasWider ? [changed(field, WIDER)] : []),
    ];
    return accepted(rows, analysisInput);
};
const leftOut = (field, name, why) => byHand(field, `The metric \`${name}\` is not converted, because ${why}.`);
const IN_CLUSTER = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/** `prometheus.monitoring` is a Service, `example.com` is not. */
const TOP_LEVEL = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;
/**
 * Converts an in-cluster URL to one that the runner can reach. null: it is external, has no namespace, or has
 * credentials or parameters.
 */
const reachable = (address) => {
    const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER.exec(address) ?? [];
    if (name === undefined || (svc === undefined && TOP_LEVEL.test(namespace)))
        return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
    const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
    return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};
const addressRow = (field, address = textAt(field)) => {
    const prometheus = reachable(address);
    if (prometheus !== null)
        return becomes(field, { prometheus });
    const why = /[@?]/.test(address)
        ? 'The URL may contain credentials'
        : 'The sources do not show how a runner can reach Prometheus';
    const text = `${why}. Create the secret \`PROMETHEUS_URL\` with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
    return { ...byHand(field, text), inputs: { prometheus: expression('secrets.PROMETHEUS_URL') } };
};
const headersRow = (field) => ({
    ...byHand(field, 'Create the secret `PROMETHEUS_HEADERS` with one `Name: value` per line. The API server does not forward `Authorization`, so that header needs an `https://` URL that the runner can reach.'),
    inputs: { 'prometheus-headers': expression('secrets.PROMETHEUS_HEADERS') },
});
const UNVERIFIED = 'TLS certificates are always verified. Put a private CA in `prometheus-ca`.';
/**
 * A release that had analysis must not lose it in conversion. `address` is the Prometheus URL to use if no row sets
 * one.
 */
const withFallbackPreset = (field, rows, address = '') => {
    const { config, inputs } = settle_keysOf(rows);
    if ('metrics' in config || 'checks' in config)
        return rows;
    const text = 'No metrics could be converted. `preset: auto` is used instead, which analyses standard error rate and latency metrics.';
    const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
    const added = [
        byHand(field, text, { metrics: [{ preset: 'auto' }] }),
        ...(hasAddress ? [] : [addressRow(field, address)]),
    ];
    return [...rows, ...added.map(remark)];
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/variables.js


/** A text with each `{{ name }}` put in. `find` gives null for what has no value that may be printed. */
const filled = (text, find) => {
    const unknown = [];
    const whole = text.replace(/\{\{([^{}]*)\}\}/g, (use, name) => {
        const value = find(name.trim());
        if (value === null)
            unknown.push(use);
        return value ?? use;
    });
    const [first] = unknown;
    return first === undefined ? (0,units.ok)(whole) : (0,units/* problem */.CC)(`${(0,words/* quote */.hD)(first)} is a secret or has no value in the sources`);
};

// EXTERNAL MODULE: ./lib/config/text/names.js
var names = __webpack_require__(32288);
;// CONCATENATED MODULE: ./lib/migrate/metrics/vendors.js








const secret = (name) => expression(`secrets.${name}`);
const urlOf = ({ address }) => reachable(address) ?? secret('STORE_URL');
/** Providers whose query language is the same here. */
const VENDORS = {
    datadog: {
        inputs: ({ address }) => ({
            'store-settings': `site: ${/^https:\/\/ap[pi]\.([\w.-]+)/.exec(address)?.[1] ?? 'datadoghq.com'}`,
            'store-headers': `DD-API-KEY: ${secret('DD_API_KEY')}\nDD-APPLICATION-KEY: ${secret('DD_APPLICATION_KEY')}`,
        }),
        query: (written) => written
            .replace(/([{(,]) | (?=[})])/g, '$1')
            .replace(new RegExp(`[\\w.-]+:[\\w*-]*${CANARY_HASH}[*-]*`, 'g'), 'kube_deployment:{{deployment}}'),
        note: ' Check the `site`.',
    },
    newrelic: {
        inputs: () => ({
            'store-settings': `account: ${secret('NEW_RELIC_ACCOUNT')}`,
            'store-headers': `Api-Key: ${secret('NEW_RELIC_USER_KEY')}`,
        }),
        query: (written) => written.replace(/ since \d+ \w+ ago/i, ''),
        note: ' EU accounts need `region: eu`.',
    },
    dynatrace: {
        inputs: (asking) => ({
            'store-url': urlOf(asking),
            'store-headers': `Authorization: Api-Token ${secret('DYNATRACE_TOKEN')}`,
        }),
        query: (written) => written,
    },
    graphite: {
        inputs: (asking) => asking.hasLogin
            ? { 'store-url': secret('STORE_URL'), 'store-headers': secret('STORE_HEADERS') }
            : { 'store-url': urlOf(asking) },
        query: (written) => written
            .replaceAll(' ', '')
            .replace(/^target=|&(?:from|until)=[^&]*/g, '')
            .replace(/^summarize\((.*),[^,]+,['"]avg['"]\)$/, '$1'),
    },
};
const rewrite = (store, form) => `\`store: ${store}\` takes ${form}. Rewrite the query in that form`;
const INSTEAD = {
    cloudwatch: rewrite('cloudwatch', 'a statistic, a metric and its dimensions on one line'),
    stackdriver: rewrite('google', 'a filter, not MQL'),
    influxdb: rewrite('influxdb', 'InfluxQL, not Flux'),
    splunk: rewrite('splunk-observability', 'one expression, without `publish`'),
    kayenta: 'the action compares canary and stable without Kayenta. Add the counters that it compared to `metrics`',
    job: 'a Job may contain secrets and is not printed. Save it as a Job manifest, use `{{service}}` for the canary Service, and add `- job: FILE` to `checks`',
};
/** Why this provider's queries cannot be converted; null if they can. */
const whyNotOf = (type) => entryIn(VENDORS, type.toLowerCase()) === undefined
    ? (entryIn(INSTEAD, type.toLowerCase()) ??
        `the provider \`${type}\` is not supported. Keep the controller if you need it`)
    : null;
/** `kube_deployment:checkout`, `deploymentName = 'checkout'`, `eq("k8s.workload.name","checkout")`; Graphite has only positions. */
const vendors_forArms = (query, store, { deployment, services, byPods }) => {
    const put = (text, key, name, instead) => {
        const before = store === 'graphite' ? String.raw `\.` : `(?:${key})(?:[._]?name)?["'\`]? ?[:=,] ?["']?`;
        return (0,names/* isDnsSubdomain */.sg)(name)
            ? text.replace(new RegExp(`(${before})${name}(?![\\w*-])`, 'gi'), `$1${instead}`)
            : text;
    };
    return (byPods ? [] : services).reduce((text, name) => put(text, '(?:kube|destination)_service', name, '{{service}}'), put(query, 'workload|deployment', deployment, '{{deployment}}'));
};
const vendorMetric = (limited, asking, analysisInput) => {
    const store = asking.type.toLowerCase();
    const vendor = entryIn(VENDORS, store);
    if (vendor === undefined)
        return (0,units/* problem */.CC)(whyNotOf(store) ?? '');
    const query = vendors_forArms(vendor.query(limited.query.replace(/\s+/g, ' ')), store, analysisInput.names);
    const services = new Set(limited.query
        .match(/(?<=_service\w*\W{1,5})[\w-]+/g)
        ?.filter((name) => analysisInput.names.services.includes(name)));
    if (query.includes(STABLE_HASH) || query.includes('-primary') || services.size > 1)
        return (0,units/* problem */.CC)(READS_STABLE);
    if (!(0,syntax/* selectsByVersion */.$Z)(query) || query.includes(CANARY_HASH))
        return (0,units/* problem */.CC)(`${CANNOT_TELL}. Rewrite it for \`store: ${store}\`, and select by \`{{deployment}}\``);
    const { every: _, ...pace } = limited.pace;
    const metrics = [{ name: limited.name, query, ...limited.limits, ...pace, ...dryKeys(limited) }];
    const inputs = { store, ...vendor.inputs(asking) };
    const secrets = Object.values(inputs)
        .join()
        .match(/(?<=secrets\.)\w+/g) ?? [];
    const text = `Converted to a \`query\` for \`store: ${store}\`, measured over one-minute buckets. Check any threshold on a sum. Use \`requests\` and \`failures\` to compare with stable instead.`;
    const { isShared, canaryService } = analysisInput.names;
    const isOfCanary = [CANARY_HASH, canaryService || CANARY_HASH].some((name) => limited.query.includes(name));
    const wasWider = !isOfCanary && (isShared === true || !query.includes('{{deployment}}'));
    return accepted([
        { ...changed(limited.field, text, { metrics }), inputs },
        ...(wasWider ? [changed(limited.field, WIDER)] : []),
        ...(secrets.length === 0
            ? []
            : [remark(byHand(asking.field, `Create the secrets ${(0,words/* listed */.KE)(secrets)}.${vendor.note ?? ''}`))]),
    ], analysisInput);
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/steps.js



// How a Canary proceeds: flagger 1.44.0, pkg/controller/scheduler.go.
const SHORTEST_MS = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;
const GATES = ['confirm-promotion', 'confirm-traffic-increase'];
const WEIGHTS = 'stepWeight stepWeights maxWeight';
const intervalOf = (analysis) => Math.max(SHORTEST_MS, durationAt(analysis, 'interval') ?? MINUTE);
/** `stepWeight` wins over the list, and is added until the most is reached or passed. */
const byWeights = (analysis) => {
    const list = itemsOf(at(analysis, 'stepWeights'));
    const listed = list.flatMap((one) => numberAt(one) ?? []);
    const step = Math.floor(numberAt(analysis, 'stepWeight') ?? 0);
    const most = Math.min(100, listed.at(-1) ?? (numberAt(analysis, 'maxWeight') || 100));
    const weights = step > 0 ? Array.from({ length: Math.ceil(most / step) }, (_, index) => (index + 1) * step) : listed;
    const read = [...list, ...['stepWeight', 'maxWeight', 'iterations'].map((key) => at(analysis, key))];
    return {
        steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: intervalOf(analysis) })),
        rows: [
            ...read.filter((one) => numberAt(one) !== null).map((one) => carried(one, 'The weights.')),
            ...fatesIn(analysis, [
                ['match', lost, 'Weights apply to all requests on the route. Use `match` to start with selected users.'],
            ]),
        ],
    };
};
/** One of the conditions is enough, and all headers of it have to fit. */
const cohortRows = (match, provider) => {
    const cohorts = itemsOf(match).map((condition) => {
        const [header, ...more] = partsOf(at(condition, 'headers'));
        return header === undefined || more.length > 0 || partsOf(condition).length > 1
            ? null
            : cohortIn(keyOf(header), header, provider === 'nginx');
    });
    const chosen = cohorts.findIndex((cohort) => cohort !== null);
    const text = 'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
    return itemsOf(match).map((condition, index) => index === chosen
        ? changed(condition, text, { match: cohorts[index] ?? '' })
        : byHand(condition, `Not converted. ${ONE_COHORT}`));
};
const byIterations = (analysis, iterations, provider) => {
    const intervalMs = iterations * intervalOf(analysis);
    const cohort = cohortRows(at(analysis, 'match'), provider);
    const hasCohort = cohort.some(({ fate }) => fate === 'changed');
    const text = hasCohort
        ? `Matched users get the canary for this many intervals. Then ${LOW_WEIGHT}% of all traffic gets it for the same time, with analysis.`
        : `Flagger sent no general traffic to the canary. Now it gets ${LOW_WEIGHT}% for this many intervals, and is compared with stable.`;
    return {
        steps: [...(hasCohort ? [0] : []), LOW_WEIGHT].map((weight) => ({ weight, intervalMs })),
        rows: [
            changed(at(analysis, 'iterations'), text),
            ...cohort,
            ...fatesIn(analysis, [[WEIGHTS, carried, 'Flagger also ignores this when `iterations` is set.']]),
        ],
    };
};
const mirrorRows = (analysis, provider) => {
    if (!isOn(analysis, 'mirror'))
        return fatesIn(analysis, [['mirror mirrorWeight', carried, 'Disabled.']]);
    // `runAB` never mirrors.
    if ((numberAt(analysis, 'iterations') ?? 0) > 0 && itemsOf(at(analysis, 'match')).length > 0)
        return fatesIn(analysis, [['mirror mirrorWeight', carried, 'Flagger also ignores this in an A/B test.']]);
    if (!['istio', 'gatewayapi', ''].includes(provider))
        return fatesIn(analysis, [['mirror mirrorWeight', lost, 'Traffic mirroring requires Istio or Gateway API.']]);
    const config = { mirror: `${numberAt(analysis, 'mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
    return [
        changed(at(analysis, 'mirror'), 'Converted to `mirror`, which runs for one interval before the canary gets users.', config),
        ...fatesIn(analysis, [['mirrorWeight', carried, '`mirror`']]),
    ];
};
/** Without a router, Flagger always runs blue-green. The metrics get as long after the switch as they had before it. */
const blueGreenRows = (analysis, gates) => {
    const length = (numberAt(analysis, 'iterations') || ITERATIONS_WITHOUT_ROUTER) * intervalOf(analysis);
    return [
        ...switchRows(analysis, length, length, gates.some((gate) => GATES.includes(gate))),
        ...fatesIn(analysis, [
            ['iterations', carried, 'The steps.'],
            [`${WEIGHTS} match`, carried, 'Flagger also ignores this without a router.'],
        ]),
    ];
};
const routedRows = (analysis, gates, provider) => {
    const iterations = numberAt(analysis, 'iterations') ?? 0;
    const { steps, rows } = iterations > 0 ? byIterations(analysis, iterations, provider) : byWeights(analysis);
    const held = steps.map((step, index) => ({
        ...step,
        approval: gates.includes('confirm-traffic-increase') || (index === steps.length - 1 && gates.includes('confirm-promotion')),
    }));
    return [
        ...rows,
        ...courseRows(analysis, held, gates.some((gate) => GATES.includes(gate))),
    ];
};
const STICKY = 'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';
const affinityRows = (affinity, provider) => {
    if (!isGiven(affinity))
        return [];
    if (!['istio', 'gatewayapi', ''].includes(provider))
        return [carried(affinity, 'Flagger also ignores this with this provider.')];
    const controller = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
    return [changed(affinity, `${STICKY}${controller}`, { sticky: true })];
};
const stepRows = (analysis, provider) => {
    const gates = itemsOf(at(analysis, 'webhooks')).map((hook) => textAt(hook, 'type'));
    const interval = at(analysis, 'interval');
    return [
        ...(provider === 'kubernetes' ? blueGreenRows(analysis, gates) : routedRows(analysis, gates, provider)),
        ...(isGiven(interval) && durationAt(interval) !== null ? [carried(interval, '`interval`')] : []),
        ...mirrorRows(analysis, provider),
        ...affinityRows(at(analysis, 'sessionAffinity'), provider),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/metrics.js












const SUCCESS = 'request-success-rate';
const DURATION = 'request-duration';
const PRESETS = {
    istio: 'istio',
    linkerd: 'linkerd',
    contour: 'contour',
    traefik: 'traefik',
    nginx: 'nginx',
    kubernetes: 'http',
    gatewayapi: 'http',
};
/** By preset, the series that Flagger takes its 99th percentile of (pkg/metrics/observers): so they exist. */
const HISTOGRAMS = {
    istio: 'istio_request_duration_milliseconds_bucket{reporter="destination", destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"}',
    linkerd: 'response_latency_ms_bucket{direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"}',
    contour: 'envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"{{namespace}}_{{service}}_[^_]+"}',
    traefik: 'traefik_service_request_duration_seconds_bucket{service=~"{{namespace}}-{{service}}-[^-]+@kubernetescrd"}',
    http: 'http_request_duration_seconds_bucket{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}',
};
const isBuiltIn = (metric, ...names) => names.includes(textAt(metric, 'name')) && !isGiven(at(metric, 'templateRef')) && textAt(metric, 'query') === '';
/** The older `threshold` is the least for the success rate, and the most for all others. */
const limitsOf = (metric) => {
    const range = at(metric, 'thresholdRange');
    const older = isGiven(at(metric, 'threshold')) ? numberAt(metric, 'threshold') : 0;
    const [min, max] = isGiven(range)
        ? [numberAt(range, 'min'), numberAt(range, 'max')]
        : isBuiltIn(metric, SUCCESS)
            ? [older, null]
            : [null, older];
    return { ...(min === null ? {} : { min }), ...(max === null ? {} : { max }) };
};
const limitFields = (metric) => [at(metric, 'threshold'), at(metric, 'thresholdRange', 'min'), at(metric, 'thresholdRange', 'max')].filter((one) => numberAt(one) !== null);
const commonRows = (metric, limit = (field) => carried(field, 'The threshold.')) => [
    ...limitFields(metric).map(limit),
    ...fatesIn(metric, [
        [
            'name templateRef.name templateRef.namespace templateRef.kind templateRef.apiVersion templateVariables',
            carried,
            '`metrics`',
        ],
        [
            'interval',
            changed,
            'Rates and ratios cover the time since the weight was set. Functions such as `increase` keep their range.',
        ],
    ]),
];
const paceOf = ({ analysis }) => ({
    every: (0,durations/* formatDuration */.a3)(intervalOf(analysis)),
    'failed-checks': numberAt(analysis, 'threshold') || 1,
});
const durationRows = (metric, preset, analysed) => {
    const [histogram, limits] = [entryIn(HISTOGRAMS, preset), limitsOf(metric)];
    if (histogram === undefined || Object.keys(limits).length === 0)
        return commonRows(metric, (field) => lost(field, 'The preset compares latency with stable instead of a fixed threshold. To keep the threshold, add a `query` with `max`.'));
    const query = `histogram_quantile(0.99, sum by (le) (rate(${histogram}[{{window}}])))${histogram.includes('_seconds') ? ' * 1000' : ''}`;
    const metrics = [{ name: DURATION, language: 'promql', query, ...limits, unit: 'ms', ...paceOf(analysed) }];
    return [carried(at(metric, 'name'), '`metrics`', { metrics }), ...commonRows(metric)];
};
/** One preset does for both. */
const builtInRows = (metrics, analysed) => {
    const preset = entryIn(PRESETS, analysed.provider) ?? 'auto';
    const successes = metrics.filter((metric) => isBuiltIn(metric, SUCCESS));
    const least = Math.max(0, ...successes.map((metric) => limitsOf(metric).min ?? 0));
    const hasCeiling = least > 0 && least < 100;
    const config = { metrics: [{ preset, ...(hasCeiling ? { ceiling: percentText(100 - least) } : {}) }] };
    const limit = (field) => hasCeiling && numberAt(field) === least
        ? changed(field, ON_EVIDENCE)
        : lost(field, "This threshold cannot be converted to a `ceiling`. The canary's error rate is compared with stable's.");
    return metrics.flatMap((metric) => [
        carried(at(metric, 'name'), '`metrics`', config),
        ...(successes.includes(metric) ? commonRows(metric, limit) : durationRows(metric, preset, analysed)),
    ]);
};
/** The variables: pkg/apis/flagger/v1beta1/metric.go, `TemplateFunctions`. */
const limitedOf = (metric, field, analysed) => {
    const { spec, names } = analysed;
    const values = {
        name: spec.source.name,
        namespace: '{{namespace}}',
        target: names.deployment,
        service: apexOf(spec),
        ingress: textAt(spec, 'ingressRef', 'name') || names.deployment,
        route: textAt(spec, 'routeRef', 'name') || names.deployment,
        interval: '{{window}}',
    };
    const query = filled(textAt(field), (name) => {
        const own = at(metric, 'templateVariables', name.replace(/^variables\./, ''));
        return entryIn(values, name) ?? (isGiven(own) ? textAt(own) : null);
    });
    if (!query.ok)
        return query;
    return (0,units.ok)({
        name: textAt(metric, 'name'),
        field,
        query: query.value,
        limits: limitsOf(metric),
        pace: paceOf(analysed),
        isDry: false,
        range: (0,durations/* formatDuration */.a3)(durationAt(metric, 'interval') ?? MINUTE),
    });
};
const prometheusRows = (provider) => [
    addressRow(at(provider, 'address')),
    ...[at(provider, 'secretRef'), at(provider, 'headers')].filter(isGiven).map(headersRow),
    ...fatesIn(provider, [
        ['type', carried, '`prometheus`'],
        isOn(provider, 'insecureSkipVerify')
            ? ['insecureSkipVerify', byHand, UNVERIFIED]
            : ['insecureSkipVerify', carried, 'Disabled.'],
    ]),
];
const isPrometheus = (provider) => ['', 'prometheus'].includes(textAt(provider, 'type'));
/** `holder` has the query: the template's `spec`, or the metric itself. */
const translated = (metric, holder, analysed) => {
    if (textAt(holder, 'query') === '')
        return (0,units/* problem */.CC)('it has no query and is not a Flagger built-in');
    const limited = limitedOf(metric, at(holder, 'query'), analysed);
    if (!limited.ok)
        return limited;
    const provider = at(holder, 'provider');
    if (isPrometheus(provider))
        return prometheusMetric(limited.value, analysed);
    const asking = {
        type: textAt(provider, 'type'),
        field: provider,
        address: textAt(provider, 'address'),
        hasLogin: isGiven(at(provider, 'secretRef')),
    };
    const made = asking.type === 'externalmetrics'
        ? externalMetric(limited.value, analysed)
        : vendorMetric(limited.value, asking, analysed);
    return made.ok
        ? (0,units.ok)([...made.value, ...fatesIn(provider, [['type address secretRef', carried, 'The metrics provider.']])])
        : made;
};
const customRows = (metric, analysed) => {
    const reference = at(metric, 'templateRef');
    const name = textAt(reference, 'name');
    const template = named(analysed.world.sources, metric.source, METRIC_TEMPLATE, name, textAt(reference, 'namespace') || undefined);
    if (isGiven(reference) && template === null)
        return [notRead(metric, METRIC_TEMPLATE.kind, name)];
    const holder = template === null ? metric : specOf(template);
    const provider = at(holder, 'provider');
    const store = template !== null && isPrometheus(provider) ? prometheusRows(provider) : [];
    const made = translated(metric, holder, analysed);
    if (made.ok)
        return [...made.value, ...commonRows(metric), ...store];
    return [...[metric, holder].map((field) => leftOut(field, textAt(metric, 'name'), made.problem)), ...store];
};
const metricRows = (analysed) => {
    const { spec, analysis, world } = analysed;
    const metrics = itemsOf(at(analysis, 'metrics'));
    const builtIn = metrics.filter((metric) => isBuiltIn(metric, SUCCESS, DURATION));
    const custom = metrics
        .filter((metric) => !builtIn.includes(metric))
        .flatMap((metric) => customRows(metric, analysed));
    const server = metricsServerOf(spec, world.sources);
    const hasBuiltIn = metrics.some((metric) => !isGiven(at(metric, 'templateRef')));
    const hasAddress = server !== '' || !custom.some(({ config, inputs }) => 'prometheus' in { ...config, ...inputs });
    const threshold = 'Converted to `failed-checks`, counted separately for each `query`. Error rate and latency metrics and `checks` do not need it, and roll back as soon as there is enough evidence.';
    const rows = [
        ...builtInRows(builtIn, analysed),
        ...custom,
        ...(hasBuiltIn && hasAddress
            ? [addressRow(at(spec, 'metricsServer'), server)]
            : fatesIn(spec, [['metricsServer', carried, 'No metric uses it.']])),
        ...fatesIn(analysis, [['threshold', changed, threshold]]),
    ];
    return metrics.length === 0 ? rows : withFallbackPreset(at(analysis, 'metrics'), rows, server);
};
/** `NAMESPACE/NAME?labelSelector=…`: flagger 1.44.0, pkg/metrics/providers/externalmetrics.go */
const QUERY = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;
const externalMetric = ({ name, field, query, limits, pace }, analysisInput) => {
    const [, external, search] = QUERY.exec(query) ?? [];
    if (external === undefined)
        return (0,units/* problem */.CC)('its query is not in the form `NAMESPACE/NAME?labelSelector=…`');
    const { deployment, services } = analysisInput.names;
    const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
        if (value === deployment)
            return '{{deployment}}';
        return services.includes(value) ? '{{service}}' : value;
    });
    const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...pace }];
    const text = "Converted to `external`, read from the API server in the release's namespace. Check that `labels` distinguishes canary from stable.";
    return accepted([changed(field, text, { metrics })], analysisInput);
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/canary.js










const TEST = 'Move this test to a Job or workflow, and add it to `checks`';
const GATE = `The gate webhook is not called. ${APPROVAL}`;
/** By `type`: flagger 1.44.0, pkg/controller/scheduler_hooks.go. */
const HOOKS = {
    'confirm-rollout': [byHand, BEFORE_USERS],
    'pre-rollout': [byHand, `${TEST}, with \`at: start\`.`],
    rollout: [byHand, `${TEST}. It runs at each weight.`],
    'confirm-traffic-increase': [changed, `${GATE} The first weight needs no approval.`],
    'confirm-promotion': [changed, GATE],
    'post-rollout': [byHand, 'Call it from a step after the release, using `if: always()` and the `status` output.'],
    rollback: [byHand, 'The webhook is not called. Have that system send `/canary abort` or `command: abort`.'],
};
/** A GET and nothing else, perhaps with a word that the answer must have. Parameters may hold a token. */
const PLAIN_GET = /^curl(?: +-[sSf]+)* +http:\/\/([a-z0-9-]+)[a-z0-9.-]*(?::(\d+))?(\/[\w/.-]*)?(?: *\| *grep(?: -q)? +(\w+))?$/;
const hookRow = (hook, canaryService) => {
    const type = textAt(hook, 'type') || 'rollout';
    if (type === 'event')
        return [alertRow(hook, type)];
    const command = ['rollout', 'pre-rollout'].includes(type) ? textAt(hook, 'metadata', 'cmd') : '';
    const usual = textAt(specOf(hook.source), 'service', 'port');
    const [, host, port = usual, path = '/', body] = PLAIN_GET.exec(command) ?? [];
    if (host === canaryService && port === usual) {
        const checks = [{ path, ...(body === undefined ? {} : { body }) }];
        return [
            changed(hook, 'Converted to `checks`. The canary pods are probed at the start and at each weight, which needs `get` on `pods/proxy`.', { checks }),
        ];
    }
    const known = entryIn(HOOKS, type);
    return known === undefined ? [] : [known[0](hook, known[1])];
};
const hookRows = (analysis, canaryService, provider) => {
    const hooks = itemsOf(at(analysis, 'webhooks'));
    return [
        ...hooks.filter((hook) => !isLoadTest(hook)).flatMap((hook) => hookRow(hook, canaryService)),
        ...loadRows(hooks.filter(isLoadTest), provider),
    ];
};
const alertRows = (analysis, { sources }) => itemsOf(at(analysis, 'alerts')).flatMap((alert) => {
    const name = textAt(alert, 'providerRef', 'name');
    const provider = named(sources, alert.source, ALERT_PROVIDER, name, textAt(alert, 'providerRef', 'namespace') || undefined);
    if (provider === null)
        return [notRead(alert, ALERT_PROVIDER.kind, name)];
    const spec = specOf(provider);
    return [
        alertRow(at(spec, 'type'), textAt(spec, 'type')),
        ...fatesIn(spec, [
            ['address secretRef channel', carried, 'Not read. A repository secret holds the destination.'],
            ['username', lost, "Messages use the webhook's own name."],
            ['proxy', byHand, 'Set `HTTPS_PROXY` on the job.'],
        ]),
        ...fatesIn(alert, [
            ['name providerRef', carried, 'See its AlertProvider.'],
            ['severity', lost, 'Notifications cannot be filtered by severity.'],
        ]),
    ];
});
// The fields: flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const OF_SPEC = [
    [
        'autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name',
        carried,
        'The autoscaler is discovered and held during the rollout.',
    ],
    [
        'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
        byHand,
        "There is no primary with its own autoscaler. Before the cutover, copy these values to your autoscaler, adapted to the Deployment's pods.",
    ],
    ['upstreamRef', byHand, "Add these settings to your Service's Upstream."],
    ['revertOnDeletion', carried, 'Not needed, because nothing stays in the cluster.'],
];
const canary_OF_SERVICE = [
    [
        'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
        byHand,
        'Flagger generated the Service from this. Add the Service to your manifests.',
    ],
    [
        'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
        byHand,
        'Flagger generated the route from this. Add the route to your manifests. The action only changes its weights.',
    ],
    ['primary canary unmanagedMetadata', lost, "There is no primary, and the canary's Service is a copy of yours."],
];
const OF_ANALYSIS = [
    ['stepWeightPromotion', changed, 'Traffic returns to the updated stable in two analysed steps, 20% and 100%.'],
    ['primaryReadyThreshold canaryReadyThreshold', lost, 'The ready threshold is not configurable.'],
];
/** `canaryAnalysis` is its name in v1alpha3. */
const analysisOf = (spec) => at(spec, isGiven(at(spec, 'analysis')) || !isGiven(at(spec, 'canaryAnalysis')) ? 'analysis' : 'canaryAnalysis');
const flagRows = (field, text, inputs = {}) => isGiven(field) ? [isOn(field) ? { ...changed(field, text), inputs } : carried(field, 'Disabled.')] : [];
const rowsOf = (spec, world) => {
    const target = at(spec, 'targetRef');
    const deployment = textAt(target, 'name');
    if (deployment === '')
        return [partial(spec, '`targetRef`')];
    const isKnative = textAt(target, 'apiVersion').startsWith('serving.knative.dev/');
    const other = isKnative ? null : otherWorkload(target);
    if (other !== null)
        return [other];
    const provider = isKnative ? 'knative' : providerOf(spec, world.sources);
    const [analysis, deadline] = [analysisOf(spec), at(spec, 'progressDeadlineSeconds')];
    const services = [apexOf(spec), `${apexOf(spec)}-canary`];
    const names = {
        deployment,
        services,
        apps: appsOf(spec.source, deployment, world),
        labels: {},
        canaryService: `${apexOf(spec)}-canary`,
        byPods: provider === 'kubernetes',
        isSwitch: provider === 'kubernetes',
    };
    return [
        ...deploymentRows(target, world, isKnative ? 'ksvc/' : ''),
        namespaceRow(spec.source),
        ...routeRows(spec, provider),
        ...(isGiven(deadline)
            ? becomesDuration(deadline, 'ready-timeout')
            : [becomes(deadline, { 'ready-timeout': '10m' })]),
        ...flagRows(at(spec, 'suspend'), 'Flagger is suspended, but the workflow will release unless you disable it.'),
        ...flagRows(at(spec, 'skipAnalysis'), 'Converted to `skip-analysis: true`. The new version gets all traffic once its pods are ready, without steps, approvals or checks. Remove it to run the converted analysis.', { 'skip-analysis': 'true' }),
        ...fatesIn(spec, OF_SPEC),
        ...fatesIn(at(spec, 'service'), canary_OF_SERVICE),
        ...fatesIn(analysis, OF_ANALYSIS),
        ...stepRows(analysis, provider),
        ...metricRows({ spec, analysis, provider, world, names }),
        ...hookRows(analysis, `${apexOf(spec)}-canary`, provider),
        ...alertRows(analysis, world),
    ];
};
const fromCanary = (source, world) => ({
    tool: 'Flagger',
    field: specOf(source),
    rows: rowsOf(specOf(source), world),
});

;// CONCATENATED MODULE: ./lib/migrate/read/cluster.js




const AROUND = [objects/* DEPLOYMENT */.uH, objects/* SERVICE */.YV, objects/* HORIZONTAL_POD_AUTOSCALER */.xG, objects/* SCALED_OBJECT */.zQ, DESTINATION_RULE];
const OF_FLAGGER = [METRIC_TEMPLATE, ALERT_PROVIDER];
/** Lists each kind in a version that the cluster serves, and skips kinds that are not installed. */
const listOf = (cluster, served, signal) => (kinds, namespace, labels = '') => Promise.all(kinds.map(async (kind) => {
    const versions = served.get(typeOf(kind)) ?? [];
    const apiVersion = versions.includes(kind.apiVersion) ? kind.apiVersion : versions[0];
    const none = {
        resource: [kind.plural, (0,objects/* groupOf */.F8)(kind)].filter(Boolean).join('.'),
        namespace,
        sources: [],
        problem: null,
    };
    if (apiVersion === undefined)
        return none;
    const answer = await cluster.list((0,objects/* listRef */.Cz)({ ...kind, apiVersion }, namespace, labels), signal);
    return answer.kind === 'ok'
        ? { ...none, sources: answer.value.map((one) => sourceOf(one)) }
        : { ...none, problem: answer };
}));
/** Those of its templates and alert providers. */
const namespacesOf = (canary) => {
    const analysis = analysisOf(specOf(canary));
    const references = [
        ...itemsOf(at(analysis, 'metrics')).map((one) => at(one, 'templateRef')),
        ...itemsOf(at(analysis, 'alerts')).map((one) => at(one, 'providerRef')),
    ];
    return references
        .filter((one) => textAt(one, 'name') !== '')
        .map((one) => textAt(one, 'namespace') || (canary.namespace ?? ''));
};
const sourcesIn = (all) => all.flatMap(({ sources }) => sources);
const skippedIn = (all) => all.flatMap(({ resource, problem }) => problem === null ? [] : [{ place: resource, why: `Could not be listed: ${problem.message}` }]);
/** One namespace after the other: a cluster may have hundreds. */
const readAround = async (releases, routes, list) => {
    const [canaries, rollouts] = [
        releases.filter((one) => isA(one, CANARY)),
        releases.filter((one) => isA(one, ROLLOUT)),
    ];
    const templates = [...(rollouts.length > 0 ? await list([CLUSTER_TEMPLATE], '') : [])];
    const around = [];
    for (const namespace of new Set(canaries.flatMap(namespacesOf)))
        templates.push(...(await list(OF_FLAGGER, namespace)));
    for (const namespace of new Set(releases.map((one) => one.namespace ?? ''))) {
        const hasRollout = rollouts.some((one) => one.namespace === namespace);
        if (hasRollout)
            templates.push(...(await list([ANALYSIS_TEMPLATE], namespace)));
        around.push(...(await list([...AROUND, ...routes, ...(hasRollout ? [objects/* POD */.Sm] : [])], namespace)));
    }
    // Its flags are the defaults of every Canary. If RBAC hides it, the report lists the missing values as manual steps.
    const controller = canaries.length > 0 ? await list([objects/* DEPLOYMENT */.uH], '', 'app.kubernetes.io/name=flagger') : [];
    const failed = Map.groupBy(around.filter(({ problem }) => problem !== null), ({ namespace }) => namespace);
    return {
        sources: sourcesIn([...templates, ...around, ...controller]),
        skipped: skippedIn(templates),
        unlisted: new Map([...failed].map(([namespace, all]) => [namespace, all.map(({ resource }) => resource)])),
    };
};
/** The releases of a namespace ('': of all), what they name, and what an order has to know. Never a Secret or a ConfigMap. */
const readCluster = async (cluster, namespace, routeKinds, signal) => {
    const routes = [...new Map(routeKinds.map((kind) => [typeOf(kind), kind])).values()];
    const kinds = [...RELEASE_KINDS, ...OF_FLAGGER, ANALYSIS_TEMPLATE, CLUSTER_TEMPLATE, objects/* POD */.Sm, ...AROUND, ...routes];
    const served = await cluster.discover(kinds, signal);
    if (served.kind !== 'ok')
        return served;
    const list = listOf(cluster, new Map(kinds.map((kind, index) => [typeOf(kind), served.value[index] ?? []])), signal);
    const listed = await list(RELEASE_KINDS, namespace);
    const releases = sourcesIn(listed);
    const [problem] = listed.flatMap((one) => one.problem ?? []);
    if (releases.length === 0 && problem !== undefined)
        return problem;
    const found = await readAround(releases, routes, list);
    return {
        kind: 'ok',
        value: { ...found, sources: [...releases, ...found.sources], skipped: [...skippedIn(listed), ...found.skipped] },
    };
};

// EXTERNAL MODULE: ./lib/kube/objects/selecting.js
var selecting = __webpack_require__(38602);
;// CONCATENATED MODULE: ./lib/migrate/argo/canary-pods.js
// How many canary pods run, and how long a failed canary is kept: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.




const SCALED = 'The canary is scaled to match its weight.';
/** null: it follows the weight, or is a share of a replica count that the Rollout does not have. */
const podsOf = (scale) => {
    const share = ((numberAt(scale, 'weight') ?? 0) * (numberAt(specOf(scale.source), 'replicas') ?? 0)) / 100;
    return (numberAt(scale, 'replicas') ?? Math.ceil(share)) || null;
};
/** Argo can change the size in every step. A release has one fixed size or one minimum. */
const sizeRows = (canary) => {
    const steps = itemsOf(at(canary, 'steps'));
    const scales = steps.map((step) => at(step, 'setCanaryScale')).filter(isGiven);
    const least = at(canary, 'minPodsPerReplicaSet');
    const counts = scales.flatMap((scale) => podsOf(scale) ?? []);
    const before = steps.slice(0, steps.findIndex((step) => isGiven(at(step, 'setCanaryScale'))));
    const holdsBefore = before.some((step) => ['pause', 'analysis', 'experiment'].some((key) => isGiven(at(step, key))));
    const isFixed = new Set(counts).size === 1 && counts.length === scales.length && !holdsBefore;
    const replicas = isFixed
        ? (counts[0] ?? 0)
        : Math.max(counts.length === 0 ? 0 : Math.min(...counts), numberAt(least) ?? 0);
    const key = isFixed ? 'canary-replicas' : 'min-canary-replicas';
    const config = replicas > 0 ? { [key]: replicas } : {};
    const scaleRow = (scale) => {
        if (podsOf(scale) === null)
            return (isGiven(at(scale, 'matchTrafficWeight')) ? carried : lost)(scale, SCALED);
        return isFixed && isGiven(at(scale, 'replicas'))
            ? becomes(scale, config)
            : changed(scale, `Converted to \`${key}: ${replicas}\`, which applies to every step.`, config);
    };
    return [...scales.map(scaleRow), ...(numberAt(least) === null ? [] : [carried(least, `\`${key}\``, config)])];
};
/** A shorter delay only lets proxies catch up, which `drain` does. */
const SHORTEST_HOLD_MS = 5 * MINUTE;
const LONGEST_HOLD_MS = 24 * 60 * MINUTE;
/** 0 keeps the pods for ever. */
const holdRows = (delay) => {
    const asked = durationAt(delay);
    if (asked === null)
        return [];
    if (asked > 0 && asked < SHORTEST_HOLD_MS)
        return [
            changed(delay, 'After a rollback, the canary is removed once it is drained, or after `drain` at the latest.'),
        ];
    const hold = (0,durations/* formatDuration */.a3)(Math.min(LONGEST_HOLD_MS, asked || LONGEST_HOLD_MS));
    const text = `Converted to \`on-failure: hold\`. A failed canary is kept without traffic until the next release, or until a scheduled \`sweep\` after ${hold}. A manual abort deletes it at once.`;
    return [changed(delay, text, { 'on-failure': 'hold', hold })];
};
const previewRows = (count) => {
    const replicas = numberAt(count);
    if (replicas === null)
        return [];
    return [
        replicas > 0
            ? becomes(count, { 'canary-replicas': replicas })
            : lost(count, 'At least one pod runs before the switch.'),
    ];
};
const canaryPodRows = (strategy) => {
    const hold = holdRows(at(strategy, 'abortScaleDownDelaySeconds'));
    if (keyOf(strategy) === 'blueGreen')
        return [...previewRows(at(strategy, 'previewReplicaCount')), ...hold];
    if (isGiven(at(strategy, 'trafficRouting')))
        return [...sizeRows(strategy), ...hold];
    const unused = 'Argo Rollouts also needs `trafficRouting` for this.';
    return [
        ...itemsOf(at(strategy, 'steps')).flatMap((step) => fatesIn(step, [['setCanaryScale', lost, `${SCALED} ${unused}`]])),
        ...fatesIn(strategy, [['minPodsPerReplicaSet abortScaleDownDelaySeconds', carried, `Not needed. ${unused}`]]),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/argo/condition.js

// What conditions mean: argo-rollouts 9f8d111, utils/evaluate/evaluate.go.
const VALUE = String.raw `result(?:\[0\]|(?:\.\w+)+)?`;
const NUMBER = String.raw `-?\d*\.?\d+(?:e-?\d+)?`;
/** These conditions only check that there is data. */
const condition_GUARD = new RegExp(String.raw `^(?:(?:!|not)?is(?:NaN|Inf|Nil)\(${VALUE}\)|len\(result\)[=!<>]+[01]|${VALUE}[=!]=nil)$`);
const COMPARISON = new RegExp(`^(${VALUE})([<>]=?|[=!]=)(${NUMBER})$`);
const TURNED = new RegExp(`^(${NUMBER})([<>])(=?)(${VALUE})$`);
const condition_OPPOSITE = {
    '<': '>=',
    '<=': '>',
    '>': '<=',
    '>=': '<',
    '==': '!=',
    '!=': '==',
};
/** Without spaces, conversions and defaults. */
const bare = (condition) => condition
    .replace(/\s(or|and)\s/g, (_, word) => (word === 'or' ? '||' : '&&'))
    .replace(/\s+/g, '')
    .replace(new RegExp(String.raw `default\((${VALUE}),${NUMBER}\)`, 'g'), '$1')
    .replace(new RegExp(String.raw `(?:asFloat|asInt|float)\(["']?(${VALUE}|${NUMBER})["']?\)`, 'g'), '$1')
    .replace(/^(?:all|any)\(result,\{?#([^#{}]+)\}?\)$/, 'result$1')
    .replace(/(?<![\w!])\(([^()|&]*)\)/g, '$1');
/** Small relative to the threshold, but representable in 15 digits. */
const hairOf = (than) => than === 0 ? 1e-9 : Math.max(Math.min(1e-9, Math.abs(than) * 1e-6), Math.abs(than) * 1e-13);
/** Ours include their ends, and `< 1` or `< 0.5` must not let that very number pass. */
const condition_limitsOf = (operator, than) => {
    const moved = (way) => operator.length === 1 ? Number((than + way * hairOf(than)).toPrecision(15)) : than;
    if (operator.startsWith('<'))
        return { max: moved(-1) };
    if (operator.startsWith('>'))
        return { min: moved(1) };
    return operator === '==' ? { min: than, max: than } : null;
};
/** It fails where any series is bad just if it succeeds where all are good. */
const seriesOf = (written, isOfFailure) => {
    const [, word] = /^\s*(all|any)\s*\(/.exec(written) ?? [];
    return word === undefined ? {} : { series: (word === 'all') === isOfFailure ? 'any' : 'all' };
};
/** The range in which a measurement is good. */
const readCondition = (written, isOfFailure) => {
    const text = bare(written);
    const terms = text.split(/\|\||&&/);
    const compared = terms
        .filter((term) => !condition_GUARD.test(term))
        .map((term) => COMPARISON.exec(term.replace(TURNED, (_, than, way, equal, value) => `${value}${way === '<' ? '>' : '<'}${equal}${than}`)));
    const parts = compared.map((found) => {
        const [, , operator = '', than] = found ?? [];
        return condition_limitsOf(isOfFailure ? (condition_OPPOSITE[operator] ?? '') : operator, Number(than));
    });
    const ends = parts.flatMap((part) => Object.keys(part ?? {}));
    const [value, ...others] = new Set(compared.map((found) => found?.[1]));
    const isRange = parts.length === 1 || (!text.includes(isOfFailure ? '&&' : '||') && new Set(ends).size === ends.length);
    if (value === undefined || others.length > 0 || parts.includes(null) || !isRange)
        return (0,units/* problem */.CC)('its condition is not a numeric range that `min` and `max` can express');
    const isGuarded = terms.length > compared.length || written.includes('default(');
    const path = value.replace(/^result(?:\[0\])?/, '');
    return (0,units.ok)({ limits: Object.assign({}, ...parts), path, isGuarded, ...seriesOf(written, isOfFailure) });
};

;// CONCATENATED MODULE: ./lib/migrate/argo/metrics.js














const metrics_OF_ANALYSIS = [
    ['args', carried, 'Substituted into the metrics.'],
    ['dryRun', carried, '`dry-run`'],
    ['startingStep', changed, 'Metrics are analysed from the first step.'],
    ['measurementRetention analysisRunMetadata', lost, 'There is no AnalysisRun. Measurements appear in the report.'],
];
/** `metadata.labels['app']`, `spec.template.spec.containers[0].name` */
const fieldOf = (rollout, path) => {
    if (path === 'metadata.namespace')
        return '{{namespace}}';
    if (path === 'status.currentPodHash')
        return CANARY_HASH;
    // The rest of the status is that of one release, and the environment of pods may hold secrets.
    if (/^status\.|\benv\b/.test(path))
        return null;
    const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(([, quoted, key = '']) => quoted ?? numberIn(key) ?? key);
    return textAt(wholeOf(rollout), ...keys) || null;
};
const argumentOf = (argument, rollout) => {
    const hash = textAt(argument, 'valueFrom', 'podTemplateHashValue');
    if (hash !== '')
        return hash === 'Latest' ? CANARY_HASH : STABLE_HASH;
    if (!isGiven(at(argument, 'value')))
        return fieldOf(rollout, textAt(argument, 'valueFrom', 'fieldRef', 'fieldPath'));
    return (0,credentials/* isCredentialName */.hN)(textAt(argument, 'name')) ? null : textAt(argument, 'value');
};
/** The Rollout's own argument wins over a template's. */
const fillOf = (holders, rollout) => {
    const all = holders
        .flatMap((one) => itemsOf(at(one, 'args')))
        .filter((one) => isGiven(at(one, 'value')) || isGiven(at(one, 'valueFrom')));
    return (field) => filled(textAt(field), (name) => {
        const argument = all.find((one) => `args.${textAt(one, 'name')}` === name);
        return argument === undefined ? null : argumentOf(argument, rollout);
    });
};
/** Letters, `.`, `.*`, anchors and alternatives. Any other pattern is not run: one from a file could take forever. */
const isPlain = (pattern) => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));
/** `metricName` is an unanchored regular expression: argo-rollouts 9f8d111, utils/analysis/helpers.go. */
const isNamedBy = (pattern, name) => isPlain(pattern) &&
    pattern.split('|').some((alternative) => {
        const end = alternative.split('.*').reduce((from, piece) => {
            const search = Object.assign(new RegExp(piece, 'g'), { lastIndex: from });
            return search.test(name) ? search.lastIndex : Number.POSITIVE_INFINITY;
        }, 0);
        return end <= name.length;
    });
/** The metrics of all templates that an analysis names, and of those that they name. */
const readAnalysis = (analysis, { sources }) => {
    const holders = [analysis];
    const rows = [];
    for (const holder of holders) {
        // Older versions name one template, in the analysis itself.
        for (const reference of isGiven(at(holder, 'templateName')) ? [holder] : itemsOf(at(holder, 'templates'))) {
            const [kind, name] = [
                isOn(reference, 'clusterScope') ? CLUSTER_TEMPLATE : ANALYSIS_TEMPLATE,
                textAt(reference, 'templateName'),
            ];
            const template = named(sources, analysis.source, kind, name, kind === CLUSTER_TEMPLATE ? null : undefined);
            if (template === null)
                rows.push(notRead(reference, kind.kind, name));
            else
                rows.push(...fatesIn(reference, [['templateName clusterScope', carried, '`metrics`']]));
            if (template !== null && !holders.some(({ source }) => source === template))
                holders.push(specOf(template));
        }
    }
    const fill = fillOf(holders, analysis.source);
    const dry = holders.flatMap((one) => itemsOf(at(one, 'dryRun')));
    const all = holders.slice(1).flatMap((one) => itemsOf(at(one, 'metrics')));
    const fits = (one, metric) => isNamedBy(textAt(one, 'metricName'), textAt(metric, 'name'));
    const unmet = dry.filter((one) => !all.some((metric) => fits(one, metric)));
    return {
        metrics: all.map((metric) => ({ metric, analysis, fill, isDry: dry.some((one) => fits(one, metric)) })),
        rows: [
            ...rows,
            ...holders.flatMap((one) => fatesIn(one, metrics_OF_ANALYSIS)),
            ...unmet.map((one) => byHand(one, `${isPlain(textAt(one, 'metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`)),
        ],
    };
};
/** '': it has none, or an argument of it is unknown. */
const metrics_settingOf = ({ metric, fill }, ...path) => {
    const text = fill(at(metric, ...path));
    return text.ok ? text.value : '';
};
/** How long an analysis holds up its step: until the last measurement of its slowest metric. */
const lengthOf = (analysis, world) => Math.max(0, ...readAnalysis(analysis, world).metrics.map((one) => {
    const waits = Math.max(0, (numberIn(metrics_settingOf(one, 'count')) ?? 1) - 1);
    return (durationIn(metrics_settingOf(one, 'initialDelay')) ?? 0) + waits * (durationIn(metrics_settingOf(one, 'interval')) ?? 0);
}));
const OF_WEB = [
    ['method jsonPath', carried, '`query`'],
    ['timeoutSeconds', lost, 'The request timeout is not configurable.'],
    ['insecure', lost, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];
const OF_A_SERVICE = /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/** `result == "ok"`, `result.healthy == true` */
const VERDICT = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;
const holdsSomething = (field) => textAt(field) !== '' || partsOf(field).some(holdsSomething);
/** A parameter is printed only where its value is the name of a version: any other may be a key. */
const metrics_urlOf = (written, { services, byPods }) => {
    const [, service = '', port = '80', path = '/'] = OF_A_SERVICE.exec(written) ?? [];
    if (services.includes(service))
        return `service://{{namespace}}/{{service}}:${port}${path}`;
    const [base = '', ...search] = written.split(/[?&]/);
    const parameters = search.map((one) => {
        const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(one) ?? [];
        return services.includes(value) ? `${key}={{${byPods ? 'deployment' : 'service'}}}` : null;
    });
    const address = base.includes('HASH_OF') ? null : reachable(base);
    return address === null || parameters.includes(null)
        ? null
        : [address, parameters.join('&')].filter(Boolean).join('?');
};
const thresholdsOf = (measuring, condition) => {
    const root = `$${metrics_settingOf(measuring, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
    if (condition.ok)
        return (0,units.ok)({ query: `${root}${condition.value.path}`, ...condition.value.limits });
    const [, path, word] = VERDICT.exec(metrics_settingOf(measuring, 'successCondition')) ?? [];
    return path === undefined
        ? condition
        : (0,units.ok)({ query: `${root}${path}${word === undefined ? '' : ` == "${word}"`}`, min: 1 });
};
/** argo-rollouts 9f8d111, metricproviders/webmetric/webmetric.go */
const webMetric = (measuring, condition, pace, analysisInput) => {
    const { metric } = measuring;
    const web = at(metric, 'provider', 'web');
    if (!['', 'GET'].includes(textAt(web, 'method')))
        return (0,units/* problem */.CC)('`url` metrics only support GET');
    if (['headers', 'authentication'].some((key) => holdsSomething(at(web, key))))
        return (0,units/* problem */.CC)('its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`');
    const written = metrics_settingOf(measuring, 'provider', 'web', 'url');
    const [, service = '', , path = '/'] = OF_A_SERVICE.exec(written) ?? [];
    const conditions = fatesIn(metric, [['successCondition failureCondition', carried, 'The threshold.']]);
    if (conditions.length === 0 && !measuring.isDry && analysisInput.names.services.includes(service)) {
        const text = 'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
        return (0,units.ok)([changed(metric, text, { checks: [{ path }] })]);
    }
    if (conditions.length === 0)
        return (0,units/* problem */.CC)("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
    const [url, judged] = [metrics_urlOf(written, analysisInput.names), thresholdsOf(measuring, condition)];
    if (url === null)
        return (0,units/* problem */.CC)('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
    if (!judged.ok)
        return judged;
    const metrics = [{ name: textAt(metric, 'name'), url, ...judged.value, ...pace, ...dryKeys(measuring) }];
    const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
    return accepted([changed(at(web, 'url'), text, { metrics }), ...conditions, ...fatesIn(web, OF_WEB)], analysisInput);
};
// The fields: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const OF_METRIC = [
    ['name', carried, '`metrics`'],
    ['interval', carried, '`every` for a `query`. Counters are read continuously.'],
    ['count', changed, 'The metric is measured for the whole rollout, not a fixed number of times.'],
    [
        'initialDelay',
        changed,
        "The metric is analysed from the canary's first requests. Set `ignore-first` if pods need to warm up.",
    ],
    [
        'consecutiveErrorLimit',
        changed,
        'Provider errors hold the step, and trigger a rollback after `no-data-timeout` (default 5m).',
    ],
    [
        'inconclusiveLimit consecutiveSuccessLimit',
        lost,
        'A measurement either passes or fails, and a step ends after its interval.',
    ],
];
/** With both, only what succeeded went on by itself. */
const conditionField = (metric) => at(metric, textAt(metric, 'successCondition') === '' ? 'failureCondition' : 'successCondition');
const conditionOf = ({ metric, fill }) => {
    const all = ['successCondition', 'failureCondition']
        .filter((key) => textAt(metric, key) !== '')
        .map((key) => {
        const text = fill(at(metric, key));
        return text.ok ? readCondition(text.value, key === 'failureCondition') : text;
    });
    const [first = (0,units/* problem */.CC)('it has no condition, so its value never failed an analysis'), second = first] = all;
    if (!first.ok)
        return first;
    if (!second.ok)
        return second;
    if (first.value.path !== second.value.path)
        return (0,units/* problem */.CC)('its conditions refer to two different values');
    const both = [first.value.limits, second.value.limits];
    const [mins, maxes] = [both.flatMap(({ min }) => min ?? []), both.flatMap(({ max }) => max ?? [])];
    const limits = {
        ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
        ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
    };
    return (0,units.ok)({ ...first.value, limits });
};
const conditionRows = (metric, { isGuarded }) => {
    const field = conditionField(metric);
    const both = 'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
    return [
        isGuarded
            ? changed(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.')
            : carried(field, 'The threshold.'),
        ...(keyOf(field) === 'successCondition' ? fatesIn(metric, [['failureCondition', changed, both]]) : []),
    ];
};
/** The controller writes `sigv4: {}` where there is none. */
const isSet = (field) => partsOf(field).length > 0;
const metrics_prometheusRows = (provider, measuring) => {
    const login = at(provider, 'authentication');
    return [
        addressRow(at(provider, 'address'), metrics_settingOf(measuring, 'provider', 'prometheus', 'address')),
        ...[at(provider, 'headers'), at(login, 'basicAuth')].filter(isSet).map(headersRow),
        ...[at(login, 'oauth2')]
            .filter(isSet)
            .map((one) => byHand(one, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.')),
        ...[at(login, 'sigv4')].filter(isSet).map((one) => ({
            ...byHand(one, 'Converted to `prometheus-login: aws`. Authenticate to AWS in an earlier step, or add `role=ARN` for a role that trusts the repository.'),
            inputs: { 'prometheus-login': 'aws' },
        })),
        ...fatesIn(provider, [
            ['timeout', lost, 'The request timeout is not configurable.'],
            ['rangeQuery', changed, 'The action polls instant queries instead of running a range query.'],
            isOn(provider, 'insecure') ? ['insecure', byHand, UNVERIFIED] : ['insecure', carried, 'Disabled.'],
        ]),
    ];
};
const OF_STORE = [
    ['query queries formula apiVersion address profile secretRef', carried, '`store`'],
    ['interval aggregator', changed, 'There is one measurement per minute.'],
    ['timeout requestTimeout', lost, 'The request timeout is not configurable.'],
];
/** Datadog may have named queries, and a formula of them. */
const queryOf = (provider) => {
    const queries = at(provider, 'queries');
    const [first] = partsOf(queries);
    if (first === undefined)
        return at(provider, 'query');
    return {
        ...queries,
        value: (textAt(provider, 'formula') || keyOf(first)).replace(/\w+/g, (name) => textAt(queries, name) || name),
    };
};
const metricOf = (limited, provider, measuring, analysisInput) => {
    const type = keyOf(provider);
    if (type === 'prometheus')
        return prometheusMetric(limited, analysisInput);
    const address = metrics_settingOf(measuring, 'provider', type, 'address');
    const made = vendorMetric(limited, { type, field: provider, address, hasLogin: false }, analysisInput);
    return made.ok ? (0,units.ok)([...made.value, ...fatesIn(provider, OF_STORE)]) : made;
};
const metrics_translated = (measuring, provider, analysisInput) => {
    const { metric, fill, isDry } = measuring;
    if (keyOf(provider) === 'web')
        return webMetric(measuring, conditionOf(measuring), metrics_paceOf(measuring), analysisInput);
    const why = keyOf(provider) === 'prometheus' ? null : whyNotOf(keyOf(provider));
    if (why !== null)
        return (0,units/* problem */.CC)(why);
    const field = queryOf(provider);
    const [condition, query] = [conditionOf(measuring), fill(field)];
    if (!condition.ok)
        return condition;
    if (!query.ok)
        return query;
    const limited = {
        ...condition.value,
        name: textAt(metric, 'name'),
        field,
        query: query.value,
        pace: metrics_paceOf(measuring),
        isDry,
        isLate: isLate(measuring.analysis),
    };
    const made = metricOf(limited, provider, measuring, analysisInput);
    return made.ok ? (0,units.ok)([...made.value, ...conditionRows(metric, condition.value)]) : made;
};
const metrics_rowsOf = (measuring, analysisInput) => {
    const { metric } = measuring;
    const provider = partsOf(at(metric, 'provider')).find(isGiven);
    const made = provider === undefined ? (0,units/* problem */.CC)('it has no `provider`') : metrics_translated(measuring, provider, analysisInput);
    return [
        ...(made.ok
            ? [...made.value, ...fatesIn(metric, OF_METRIC), ...toleranceRows(measuring)]
            : [leftOut(metric, textAt(metric, 'name'), made.problem)]),
        ...(provider !== undefined && keyOf(provider) === 'prometheus' ? metrics_prometheusRows(provider, measuring) : []),
    ];
};
/** Converts all analyses of a Rollout. `experiments` also analysed it, but are not converted. */
const metrics_metricRows = (analyses, experiments, analysisInput) => {
    const rows = analyses.flatMap((analysis) => {
        const read = readAnalysis(analysis, analysisInput.world);
        const made = read.metrics.flatMap((one) => metrics_rowsOf(one, analysisInput));
        const hasLimits = made.some(({ config = {} }) => 'metrics' in config);
        return [...read.rows, ...made, ...(hasLimits ? lateRows(analysis) : [])];
    });
    const [first] = [...analyses, ...experiments];
    return first === undefined ? rows : withFallbackPreset(first, rows);
};
// When an analysis of a Rollout runs, and how many bad measurements it tolerates.
// argo-rollouts 9f8d111, analysis/analysis.go (`assessMetricStatus`).
const isBackground = (analysis) => keyOf(analysis) === 'analysis' && !analysis.path.includes('steps');
/** Whether Argo ran it only after the canary had had a smaller share without it. */
const isLate = (analysis) => {
    if (keyOf(analysis) !== 'analysis')
        return false;
    const index = isBackground(analysis) ? (numberAt(analysis, 'startingStep') ?? 0) : Number(analysis.path.at(-2));
    const before = itemsOf(at(specOf(analysis.source), 'strategy', 'canary', 'steps')).slice(0, index + 1);
    const first = before.findIndex((step) => (0,shape/* canonical */.$N)(at(step, 'analysis').value ?? null) === (0,shape/* canonical */.$N)(analysis.value));
    const weights = before.slice(0, first < 0 ? undefined : first).map((step) => numberAt(step, 'setWeight') || null);
    return new Set(weights.filter((weight) => weight !== null)).size > 1;
};
const lateRows = (analysis) => {
    const text = 'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
    return isLate(analysis) ? [remark(byHand(analysis, text))] : [];
};
const metrics_HOUR = 60 * MINUTE;
/**
 * The keys for the number of failed measurements that trigger a rollback, and how they differ from Argo's
 * `failureLimit`.
 */
const toleranceOf = (measuring) => {
    const numberOf = (key) => numberIn(metrics_settingOf(measuring, key));
    const limit = numberOf('failureLimit') ?? 0;
    if (limit < 0) {
        const inAnHour = Math.ceil(metrics_HOUR / (durationIn(metrics_settingOf(measuring, 'interval')) || MINUTE));
        const count = numberOf('count') ?? 0;
        const checks = count > 0 ? Math.max(1, count - (numberOf('consecutiveSuccessLimit') ?? 1) + 1) : inAnHour;
        return [
            { 'failed-checks': checks },
            `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
        ];
    }
    if (limit > 0 && isBackground(measuring.analysis))
        return [
            { 'failed-checks': limit + 1 },
            'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
        ];
    return [
        limit > 0 ? { 'failure-limit': limit } : {},
        'Converted to `failure-limit` for a `query`, which resets at each step. Error rate and latency metrics do not need it.',
    ];
};
const metrics_paceOf = (measuring) => {
    const every = durationIn(metrics_settingOf(measuring, 'interval'));
    return { ...(every === null ? {} : { every: (0,durations/* formatDuration */.a3)(every) }), ...toleranceOf(measuring)[0] };
};
const toleranceRows = (measuring) => fatesIn(measuring.metric, [['failureLimit', changed, toleranceOf(measuring)[1]]]);

;// CONCATENATED MODULE: ./lib/migrate/argo/rollout.js








/**
 * By router, the fields that name routes, with our word for their kind: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go. Plugins are called as whoever installs them likes: their fields tell what they are.
 */
const rollout_ROUTES = {
    istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
    nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
    alb: { ingress: 'alb', ingresses: 'alb' },
    traefik: { weightedTraefikServiceName: 'traefikservice' },
    ambassador: { mappings: 'mapping' },
    apisix: { route: 'apisixroute' },
    smi: { trafficSplitName: 'trafficsplit' },
};
const OF_PLUGINS = {
    httpRoute: 'httproute',
    httpRoutes: 'httproute',
    grpcRoute: 'grpcroute',
    grpcRoutes: 'grpcroute',
    tcpRoute: 'tcproute',
    tcpRoutes: 'tcproute',
    tlsRoute: 'tlsroute',
    tlsRoutes: 'tlsroute',
    httpProxies: 'httpproxy',
    routes: 'openshiftroute',
    routeTable: 'routetable',
    virtualService: 'gloovirtualservice',
};
const FOUND = 'Without `route`, the action discovers the route from the Service. Set `route` if there are several.';
const ELSEWHERE = "The route must be in the Deployment's namespace.";
const OF_ROUTE = [
    ['routes rules', changed, 'Every rule that points to the Service is split, not only these.'],
    ['tlsRoutes tcpRoutes', lost, 'Only the `http` rules of a VirtualService are split.'],
    ['useHeaderRoutes', carried, 'A preview is created for each route.'],
];
const OF_ROUTER = [
    [
        'destinationRule',
        changed,
        'The canary subset is not needed. The canary gets its own Service and a copy of the DestinationRule.',
    ],
    ['servicePort rootService', carried, 'Read from the route.'],
    ['annotationPrefix', lost, 'The annotation prefix is not configurable.'],
    ['stickinessConfig', lost, '`sticky` does not support ALB. Each request is routed independently.'],
    [
        'additionalIngressAnnotations canaryIngressAnnotations',
        byHand,
        'Custom annotations on the canary Ingress are not supported. Use `preview` to route testers by header or cookie.',
    ],
    ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', byHand, FOUND],
];
const namespaceRows = (holder) => {
    const isSame = textAt(holder, 'namespace') === holder.source.namespace;
    return fatesIn(holder, [isSame ? ['namespace', carried, '`namespace`'] : ['namespace', byHand, ELSEWHERE]]);
};
/**
 * `NAME.NAMESPACE`, where the name may have dots: argo-rollouts 9f8d111, utils/istio/istio.go. `NAME.NAMESPACE.svc` is a
 * host, and means the same.
 */
const virtualServiceIn = (text) => {
    const parts = text.replace(/\.cluster\.local$/, '').split('.');
    const short = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
    return short.length === 1 ? short : [short.slice(0, -1).join('.'), ...short.slice(-1)];
};
/** A name, or something with one. */
const rollout_routeRows = (route, kind) => {
    const field = isGiven(at(route, 'name')) ? at(route, 'name') : route;
    const [name = '', namespace = null] = kind === 'virtualservice' ? virtualServiceIn(textAt(field)) : [textAt(field)];
    if (name === '')
        return [];
    const config = { route: [`${kind}/${name}`] };
    const isHere = namespace === null || namespace === route.source.namespace;
    return [
        isHere ? becomes(field, config) : byHand(field, ELSEWHERE, config),
        ...fatesIn(route, OF_ROUTE),
        ...namespaceRows(route),
    ];
};
const routerRows = (router, kinds) => {
    const routes = Object.entries(kinds).flatMap(([key, kind]) => {
        const field = at(router, key);
        return (Array.isArray(field.value) ? itemsOf(field) : [field]).flatMap((route) => rollout_routeRows(route, kind));
    });
    const others = [...fatesIn(router, OF_ROUTER), ...namespaceRows(router)];
    if (routes.length > 0)
        return [...routes, ...others];
    if (keyOf(router) === 'smi')
        return [remark(becomes(router, { route: [`trafficsplit/${router.source.name}`] })), ...others];
    return [byHand(router, FOUND)];
};
const routingRows = (routing) => {
    if (!isGiven(routing))
        return [byPodsRow(routing)];
    return [
        ...partsOf(routing).flatMap((router) => {
            const kinds = entryIn(rollout_ROUTES, keyOf(router));
            return kinds === undefined ? [] : routerRows(router, kinds);
        }),
        ...partsOf(at(routing, 'plugins')).flatMap((plugin) => routerRows(plugin, OF_PLUGINS)),
        ...fatesIn(routing, [
            ['appMesh', byHand, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
            ['managedRoutes', carried, 'Preview rules are created and removed automatically.'],
            ['maxTrafficWeight', carried, 'The weights, as percentages.'],
        ]),
    ];
};
const HOLDS = ['pause', 'analysis', 'experiment'];
const isApproval = (hold) => keyOf(hold) === 'pause' && !isGiven(at(hold, 'duration'));
const stagesOf = (parts, total, world) => {
    const done = [];
    let stage = { field: null, weight: 0, intervalMs: 0, approval: false, holds: [] };
    for (const part of parts) {
        const set = keyOf(part) === 'setWeight' ? numberAt(part) : null;
        const weight = set === null ? stage.weight : Math.ceil((1000 * set) / total) / 10;
        if (weight !== stage.weight) {
            done.push(stage);
            stage = { field: part, weight, intervalMs: 0, approval: false, holds: [] };
        }
        else if (HOLDS.includes(keyOf(part)) && isGiven(part)) {
            const length = keyOf(part) === 'analysis' ? lengthOf(part, world) : (durationAt(part, 'duration') ?? 0);
            const approval = stage.approval || isApproval(part);
            stage = { ...stage, intervalMs: stage.intervalMs + length, approval, holds: [...stage.holds, part] };
        }
    }
    return [...done, stage];
};
const pauseRows = (pause, isFirst, isKept) => {
    if (isApproval(pause)) {
        const instead = isFirst ? BEFORE_USERS : `This weight is dropped, so the previous step waits instead. ${APPROVAL}`;
        return [remark(isKept ? changed(pause, APPROVAL) : byHand(pause, instead))];
    }
    const duration = at(pause, 'duration');
    if (durationAt(duration) === null)
        return [];
    return [
        isKept ? carried(duration, '`interval`') : lost(duration, 'The weight that this pause applied to has no step.'),
    ];
};
const headerRow = (part) => {
    const [match, ...more] = itemsOf(at(part, 'match'));
    if (match === undefined)
        return changed(part, 'A preview lasts until the rollout ends.');
    const preview = more.length > 0 ? null : cohortIn(textAt(match, 'headerName'), at(match, 'headerValue'));
    return preview === null
        ? byHand(part, `Not converted. ${ONE_COHORT}`)
        : changed(part, 'Converted to `preview`, which lasts for the whole rollout. Preview traffic is not analysed.', {
            preview,
        });
};
const otherRows = (part) => {
    if (!isGiven(part))
        return [
            byHand(part, 'This step is empty and had no effect. If the following lines belong to it, indent them further.'),
        ];
    switch (keyOf(part)) {
        case 'analysis':
            return [remark(changed(part, 'Its metrics are analysed in every step, not only this one.'))];
        case 'experiment':
            return [
                lost(part, 'Experiments and their analyses are not converted. Every step compares the canary with stable instead.'),
            ];
        case 'setHeaderRoute':
            return [headerRow(part)];
        case 'setMirrorRoute':
            return [
                byHand(part, 'Not converted. `mirror` copies requests of every method and path. Add it only if they are all safe to repeat.'),
            ];
        case 'plugin':
            return [byHand(part, 'Step plugins are not supported. Move the logic to a workflow, and add that to `checks`.')];
        default:
            return [];
    }
};
const rollout_stepRows = (canary, world) => {
    const parts = itemsOf(at(canary, 'steps')).flatMap(partsOf);
    const rows = parts.flatMap(otherRows);
    const stages = stagesOf(parts, numberAt(canary, 'trafficRouting', 'maxTrafficWeight') || 100, world);
    const isAnyHeld = stages.some(({ field, holds }) => field !== null && holds.length > 0);
    const hasPreview = rows.some(({ config = {} }) => 'preview' in config);
    const steps = [];
    for (const stage of stages) {
        const { field, weight, holds } = stage;
        const wrong = weight === steps.at(-1)?.weight
            ? 'Not converted. Weights can only increase, and an earlier step already reached this one.'
            : unfit(weight, steps, !isGiven(at(canary, 'trafficRouting')));
        const isPassed = holds.length === 0 && (isAnyHeld || weight >= 100 || field === null);
        const isKept = !isPassed && wrong === null && (weight > 0 || hasPreview);
        // Whoever had to approve still has to.
        const before = isKept || !stage.approval ? undefined : steps.pop();
        steps.push(...(isKept ? [stage] : []), ...(before === undefined ? [] : [{ ...before, approval: true }]));
        if (field !== null && isPassed && weight < 100)
            rows.push(changed(field, 'Not converted, because no pause or analysis holds this weight.'));
        if (field !== null && !isPassed && wrong !== null)
            rows.push(lost(field, wrong));
        rows.push(...holds
            .filter((hold) => keyOf(hold) === 'pause')
            .flatMap((pause) => pauseRows(pause, steps.length === 0, isKept)));
    }
    const weights = parts.filter((part) => keyOf(part) === 'setWeight' && numberAt(part) !== null);
    return [...rows, ...weights.map((part) => carried(part, 'The weights.')), ...courseRows(at(canary, 'steps'), steps)];
};
const IN_DEPLOYMENT = 'Move this to the Deployment that replaces the Rollout in your manifests.';
// The fields: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const rollout_OF_SPEC = [
    ['replicas selector template minReadySeconds revisionHistoryLimit', byHand, IN_DEPLOYMENT],
    ['workloadRef.scaleDown', carried, 'Not needed, because the Deployment runs the pods.'],
    ['progressDeadlineAbort', changed, 'Pods that are not ready in time always trigger a rollback.'],
    ['paused', changed, 'Use `command: pause` to pause a running rollout.'],
    ['restartAt', lost, 'Use `kubectl rollout restart`.'],
    ['analysis', lost, 'There is no AnalysisRun. Measurements appear in the report.'],
    [
        'strategy.type strategy.rollingUpdate',
        byHand,
        'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
    ],
];
const OF_STRATEGY = [
    ['maxSurge maxUnavailable', byHand, IN_DEPLOYMENT],
    ['antiAffinity', lost, 'No anti-affinity is added between canary and stable.'],
    [
        'canaryMetadata stableMetadata previewMetadata activeMetadata',
        lost,
        'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
    ],
    ['scaleDownDelayRevisionLimit', carried, 'Not needed, because older versions keep no pods.'],
    ['replicaProgressThreshold', lost, 'The ready threshold is not configurable.'],
    ['pingPong', byHand, 'Stable has a single Service. Point the route at it, and set `service`.'],
    [
        'canaryService',
        byHand,
        'Remove this Service and its route backend from your manifests. The action creates a canary Service for each rollout.',
    ],
    [
        'previewService',
        byHand,
        'This Service is no longer switched. Send testers to `SERVICE-canary`, which exists during a rollout.',
    ],
];
const canaryRows = (canary, world) => {
    const [service, dynamic] = [at(canary, 'stableService'), at(canary, 'dynamicStableScale')];
    const inPlace = 'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
    return [
        ...routingRows(at(canary, 'trafficRouting')),
        ...(isGiven(service) ? [becomes(service, { service: textAt(service) })] : []),
        ...rollout_stepRows(canary, world),
        ...becomesDuration(at(canary, 'scaleDownDelaySeconds'), 'drain'),
        ...(isOn(dynamic)
            ? [changed(dynamic, inPlace, { 'promote-at': 'last-step' })]
            : fatesIn(canary, [['dynamicStableScale', carried, 'Disabled.']])),
    ];
};
const AFTER_SWITCH = 'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const SCALE_DOWN_DELAY_MS = 30_000;
const rollout_blueGreenRows = (blueGreen, world) => {
    const [automatic, active] = [at(blueGreen, 'autoPromotionEnabled'), at(blueGreen, 'activeService')];
    const longer = (key, usual, analysis) => Math.max(1000, durationAt(blueGreen, key) ?? usual, lengthOf(at(blueGreen, analysis), world));
    const before = longer('autoPromotionSeconds', MINUTE, 'prePromotionAnalysis');
    const after = longer('scaleDownDelaySeconds', SCALE_DOWN_DELAY_MS, 'postPromotionAnalysis');
    const isGated = isGiven(automatic) && !isOn(automatic);
    return [
        ...(isGiven(active) ? [becomes(active, { service: textAt(active) })] : []),
        ...switchRows(blueGreen, before, after, isGated),
        ...(isGated
            ? [changed(automatic, APPROVAL)]
            : fatesIn(blueGreen, [['autoPromotionEnabled', carried, 'The steps.']])),
        ...fatesIn(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', carried, 'The steps.']]),
        ...[at(blueGreen, 'prePromotionAnalysis')].filter(isGiven).map((one) => remark(byHand(one, AFTER_SWITCH))),
    ];
};
const rollbackRows = (window) => {
    if (!isGiven(window))
        return [];
    if (!numberAt(window, 'revisions'))
        return [carried(window, 'Disabled.')];
    const text = 'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
    return [{ ...changed(window, text), isFastRollback: true }];
};
const strategyOf = (spec) => at(spec, 'strategy', isGiven(at(spec, 'strategy', 'blueGreen')) ? 'blueGreen' : 'canary');
const deploymentNameOf = (spec) => textAt(spec, 'workloadRef', 'name') || spec.source.name;
const namesOf = (strategy, world) => {
    const { name } = strategy.source;
    const labels = (...keys) => Object.assign({}, ...keys.map((key) => (0,selecting/* texts */.Te)(at(strategy, key, 'labels').value)));
    const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) => textAt(strategy, key));
    return {
        // Its pods are called after the Rollout, whatever Deployment it refers to.
        deployment: name,
        services: [name, ...services.filter(Boolean)],
        apps: appsOf(strategy.source, deploymentNameOf(specOf(strategy.source)), world),
        canaryService: textAt(strategy, 'canaryService') || textAt(strategy, 'previewService'),
        stableService: textAt(strategy, 'stableService'),
        isShared: true,
        labels: labels('canaryMetadata', 'previewMetadata'),
        byPods: !isGiven(at(strategy, 'trafficRouting')),
        isSwitch: keyOf(strategy) === 'blueGreen',
    };
};
const analysisRows = (strategy, world) => {
    const steps = itemsOf(at(strategy, 'steps'));
    const analyses = [
        ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => at(strategy, key)),
        ...steps.map((step) => at(step, 'analysis')),
    ];
    const experiments = steps.map((step) => at(step, 'experiment', 'analyses'));
    return metrics_metricRows(analyses.filter(isGiven), experiments.filter(isGiven), { world, names: namesOf(strategy, world) });
};
const notificationRows = (source) => partsOf(at(wholeOf(source), 'metadata', 'annotations'))
    .filter((one) => keyOf(one).startsWith('notifications.argoproj.io/subscribe.'))
    .map((one) => alertRow(one, keyOf(one).split('.').at(-1) ?? ''));
const rollout_rowsOf = (spec, world) => {
    const { source } = spec;
    const [reference, strategy, deadline] = [
        at(spec, 'workloadRef'),
        strategyOf(spec),
        at(spec, 'progressDeadlineSeconds'),
    ];
    if (!isGiven(reference) && !(isGiven(at(spec, 'template')) && isGiven(at(spec, 'selector'))))
        return [partial(spec, '`template` with a `selector`, and no `workloadRef`')];
    const other = otherWorkload(reference);
    if (other !== null)
        return [other];
    const name = at(wholeOf(source), 'metadata', 'name');
    return [
        ...(isGiven(reference)
            ? deploymentRows(reference, world)
            : [becomes(name, { deployment: source.name }), imageRow(name, at(spec, 'template'), source.name)]),
        namespaceRow(source),
        ...(isGiven(deadline)
            ? becomesDuration(deadline, 'ready-timeout')
            : [becomes(deadline, { 'ready-timeout': '10m' })]),
        ...fatesIn(spec, rollout_OF_SPEC),
        ...fatesIn(strategy, OF_STRATEGY),
        ...(keyOf(strategy) === 'canary' ? canaryRows(strategy, world) : rollout_blueGreenRows(strategy, world)),
        ...canaryPodRows(strategy),
        ...rollbackRows(at(spec, 'rollbackWindow')),
        ...analysisRows(strategy, world),
        ...notificationRows(source),
    ];
};
const fromRollout = (source, world) => ({
    tool: 'Argo Rollouts',
    field: specOf(source),
    rows: rollout_rowsOf(specOf(source), world),
});

;// CONCATENATED MODULE: ./lib/migrate/k8s-deploy.js






// The inputs: Azure/k8s-deploy 4fa6d56, action.yml.
const OF_INPUTS = [
    ['action strategy', carried, 'The steps.'],
    ['token', carried, "`github-token` defaults to the job's token."],
    ['imagepullsecrets', byHand, 'Add them to the manifest as `imagePullSecrets`.'],
    [
        'baseline-and-canary-replicas',
        changed,
        'There is no baseline. The canary is compared with stable, and scaled to match its weight.',
    ],
    ['traffic-split-annotations', byHand, 'Add them to the TrafficSplit in your manifests.'],
    [
        'route-method',
        byHand,
        "The Service's selector is not switched. It needs a route that can split traffic, which the action discovers.",
    ],
    ['version-switch-buffer', byHand, 'Set `interval`, with a unit, for the time before the switch.'],
    ['force server-side', byHand, 'Pass this to the `kubectl apply` step for your other objects.'],
    ['annotate-resources annotate-namespace pull-images', lost, 'The action leaves no run annotations on objects.'],
    [
        'private-cluster resource-group name resource-type',
        byHand,
        'Commands are not tunnelled through Azure. The runner must be able to reach the API server.',
    ],
    ['skip-tls-verify', byHand, 'TLS verification is configured in the kubeconfig.'],
    ['kubectl-version', carried, 'Not needed, because the action does not run kubectl.'],
];
/** With the values of `env` put in: the new workflow does not have them. */
const inputOf = ({ job, step }, name) => textAt(step, 'with', name).replace(/\$\{\{\s*env\.([\w-]+)\s*\}\}/g, (whole, key) => [step, job, wholeOf(step.source)].map((scope) => textAt(scope, 'env', key)).find(Boolean) ?? whole);
const linesOf = (use, name) => inputOf(use, name)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
const actionOf = (use) => /^(?:promote|reject)$/.exec(inputOf(use, 'action').toLowerCase())?.[0] ?? 'deploy';
const deploymentsOf = (use, { sources }) => {
    const paths = linesOf(use, 'manifests')
        .flatMap((line) => line.split(/[,;]/))
        .map((path) => path.trim().replace(/^(?:\.|\$\{\{\s*github\.workspace\s*\}\})\/|\/$/g, ''));
    return sources.filter((one) => isA(one, objects/* DEPLOYMENT */.uH) &&
        !one.file?.includes('{') &&
        paths.some((path) => path === '.' || `${one.file}/`.startsWith(`${path}/`)));
};
const inputRow = (field, name, value) => ({
    ...(/\$\{\{(?!\s*(?:secrets|vars|github)\.)/.test(value)
        ? byHand(field, `\`${name}\` uses a value computed by your workflow. Copy the step that produces it.`)
        : carried(field, `\`${name}\``)),
    inputs: { [name]: value },
});
const repositoryOf = (image) => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');
/** k8s-deploy puts each image into the containers that have its repository. */
const imageRows = (use, deployment) => {
    const [field, images] = [at(use.step, 'with', 'images'), linesOf(use, 'images')];
    if (images.length === 0)
        return deployment === null ? [imageRow(field, null, '')] : [];
    const containers = deployment === null ? [] : itemsOf(at(specOf(deployment), 'template', 'spec', 'containers'));
    const own = containers.flatMap((container) => {
        const image = images.find((one) => repositoryOf(one) === repositoryOf(textAt(container, 'image')));
        const name = textAt(container, 'name').replace(/[^\w-]/g, '');
        return image === undefined ? [] : [containers.length > 1 ? `${name}=${image}` : image];
    });
    if (own.length > 0)
        return [inputRow(field, 'image', own.join('\n'))];
    const unknown = images.find((image) => deployment === null || repositoryOf(image).includes('${{'));
    if (unknown === undefined)
        return [
            changed(field, 'No container in the Deployment uses these repositories, so the manifest is released unchanged.'),
        ];
    return [
        inputRow(field, 'image', unknown),
        byHand(field, 'The sources do not show which container gets which image. Check `image`.'),
    ];
};
const OTHER_OBJECTS = "Only the Deployment's pod template is released. Apply other objects in an earlier step with `kubectl apply`.";
const workloadRows = (use, deployment) => {
    const field = at(use.step, 'with', 'manifests');
    const namespace = inputOf(use, 'namespace') || (deployment?.namespace ?? '').replace(/.*\{.*/s, '');
    const unknown = 'No Deployment was found there. Create the variable `DEPLOYMENT` with its name. To release more than the image, pass its file as `manifest`.';
    return [
        deployment === null
            ? { ...byHand(field, `${unknown} ${OTHER_OBJECTS}`), inputs: { deployment: expression('vars.DEPLOYMENT') } }
            : {
                ...byHand(field, OTHER_OBJECTS, { deployment: deployment.name }),
                inputs: { manifest: deployment.file ?? '' },
            },
        ...(namespace === '' ? [] : [inputRow(at(use.step, 'with', 'namespace'), 'namespace', namespace)]),
        ...imageRows(use, deployment),
    ];
};
/** The jobs that a job waits for, and itself. */
const jobsUpTo = (last) => {
    const names = new Set([keyOf(last)]);
    const jobOf = (name) => at(wholeOf(last.source), 'jobs', name);
    for (const name of names)
        for (const one of [at(jobOf(name), 'needs'), ...itemsOf(at(jobOf(name), 'needs'))])
            names.add(textAt(one));
    return [...names].map(jobOf).filter(isGiven);
};
/** The environments between two steps: a reviewer may have to approve each. */
const gatesBetween = (one, next) => {
    const before = jobsUpTo(one.job).map(keyOf);
    return jobsUpTo(next.job)
        .filter((job) => !before.includes(keyOf(job)))
        .map((job) => at(job, 'environment'))
        .filter(isGiven);
};
const k8s_deploy_stepRows = (first, uses) => {
    const strategy = inputOf(first, 'strategy').toLowerCase();
    const field = at(first.step, 'with', 'strategy');
    if (!['canary', 'blue-green'].includes(strategy))
        return courseRows(field, []);
    const forward = uses.filter((use) => actionOf(use) !== 'reject');
    const held = forward.flatMap((use, index) => {
        if (actionOf(use) !== 'deploy')
            return [];
        const next = forward[index + 1];
        const gates = next === undefined ? [at(use.step, 'uses')] : gatesBetween(use, next);
        const percentage = numberIn(inputOf(use, 'percentage'));
        const weight = percentage || 5;
        const read = percentage
            ? fatesIn(use.step, [['with.percentage', carried, 'The weights.']])
            : [
                changed(at(use.step, 'with', 'percentage'), 'The percentage is not a literal number, so the first step uses 5%.'),
            ];
        return [
            {
                weight,
                intervalMs: MINUTE,
                approval: gates.length > 0,
                rows: [...read, ...gates.map((gate) => changed(gate, `Promotion is manual. ${APPROVAL}`))],
            },
        ];
    });
    const last = strategy === 'blue-green' ? [{ weight: 100, intervalMs: 10 * MINUTE, approval: false }] : [];
    const steps = held.filter(({ weight }, index) => weight < 100 && weight !== held[index + 1]?.weight);
    return [...held.flatMap(({ rows }) => rows), ...courseRows(field, [...steps, ...last])];
};
const splitRows = (use) => {
    const field = at(use.step, 'with', 'traffic-split-method');
    if (inputOf(use, 'strategy').toLowerCase() !== 'canary')
        return fatesIn(at(use.step, 'with'), [
            ['traffic-split-method percentage', carried, 'Not used with this strategy.'],
        ]);
    if (inputOf(use, 'traffic-split-method').toLowerCase() !== 'smi')
        return [byPodsRow(field)];
    // src/strategyHelpers/canary/smiCanaryHelper.ts
    return [
        byHand(field, 'k8s-deploy created the TrafficSplit `SERVICE-workflow-rollout` and objects ending in `-stable`. Keep only the `-stable` backend, and set `route`, `service` and `deployment` to these objects.'),
    ];
};
const k8s_deploy_rowsOf = (first, uses, deployment) => {
    const rows = uses.flatMap((use) => {
        const inputs = at(use.step, 'with');
        if (actionOf(use) !== 'deploy')
            return [
                changed(use.step, 'Remove this step. The action promotes or rolls back automatically. Add the tests that gated it to `checks`.'),
            ];
        const timeout = at(inputs, 'timeout');
        return [
            ...workloadRows(use, deployment),
            ...splitRows(use),
            // A number alone is minutes here.
            ...(numberIn(textAt(timeout)) === null
                ? becomesDuration(timeout, 'ready-timeout')
                : [becomes(timeout, { 'ready-timeout': `${textAt(timeout)}m` })]),
            ...fatesIn(inputs, OF_INPUTS),
            ...fatesIn(use.step, [
                ['uses name id', carried, 'The new step.'],
                ['if env continue-on-error timeout-minutes', byHand, 'Copy this to the new step.'],
            ]),
        ];
    });
    const around = "This workflow's triggers, environment, build and login steps are not copied. Consider replacing this step in place with the new one. After a login step, it does not need `kubeconfig`.";
    const all = [...rows, ...k8s_deploy_stepRows(first, uses), remark(byHand(first.step, around))];
    return [...all, ...uses.flatMap(({ step }) => unaccounted(step, all))];
};
/** A step goes on with the release before it where it ends it, or raises its share. */
const goesOn = (use, [first, ...others]) => {
    if (first === undefined || inputOf(use, 'namespace') !== inputOf(first, 'namespace'))
        return false;
    if (actionOf(use) !== 'deploy')
        return true;
    const last = others.at(-1) ?? first;
    const share = (one) => numberIn(inputOf(one, 'percentage')) ?? Number.NaN;
    return (actionOf(last) === 'deploy' && inputOf(use, 'manifests') === inputOf(first, 'manifests') && share(use) > share(last));
};
/** One release for each Deployment that the steps of a workflow, or of a composite action, bring out. */
const fromWorkflow = (source, world) => {
    const uses = [...partsOf(at(wholeOf(source), 'jobs')), at(wholeOf(source), 'runs')]
        .flatMap((job) => itemsOf(at(job, 'steps')).map((step) => ({ job, step })))
        .filter(({ step }) => /^azure\/k8s-deploy@/i.test(textAt(step, 'uses')));
    const groups = [];
    for (const use of uses) {
        const open = groups.filter((group) => goesOn(use, group));
        const group = open.findLast(([first]) => inputOf(first, 'manifests') === inputOf(use, 'manifests')) ?? open.at(-1);
        if (group === undefined)
            groups.push([use]);
        else
            group.push(use);
    }
    return groups.flatMap((group) => {
        const [first] = group;
        const found = deploymentsOf(first, world);
        return (found.length === 0 ? [null] : found).map((one) => ({
            tool: 'k8s-deploy',
            field: first.step,
            rows: k8s_deploy_rowsOf(first, group, one),
        }));
    });
};

;// CONCATENATED MODULE: ./lib/migrate/kruise.js




// The fields: openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go; `objectRef` and `weight` are those of v1alpha1.
const kruise_OF_STRATEGY = [
    ['enableExtraWorkloadForCanary', carried, 'The canary always has its own Deployment.'],
    ['failureThreshold', lost, 'The ready threshold is not configurable.'],
    ['patchPodTemplateMetadata', lost, 'Role-specific pod labels and annotations are not supported.'],
];
const kruise_routingRows = (routing) => {
    const route = (field, kind) => textAt(field) === '' ? [] : [becomes(field, { route: [`${kind}/${textAt(field)}`] })];
    const [ingress, gateway] = [at(routing, 'ingress'), at(routing, 'gateway', 'httpRouteName')];
    return [
        becomes(at(routing, 'service'), { service: textAt(routing, 'service') }),
        ...route(at(ingress, 'name'), textAt(ingress, 'classType') || 'nginx'),
        ...fatesIn(ingress, [['classType', carried, '`route`']]),
        ...route(gateway, 'httproute'),
        ...itemsOf(at(routing, 'customNetworkRefs')).flatMap((one) => textAt(one, 'kind') === 'DestinationRule'
            ? [carried(one, 'Copied for the canary.')]
            : [
                ...route(at(one, 'name'), textAt(one, 'kind').toLowerCase()),
                ...fatesIn(one, [['apiVersion kind', carried, '`route`']]),
            ]),
        ...fatesIn(routing, [['gracePeriodSeconds', changed, 'Each weight is verified as far as the router allows.']]),
    ];
};
const matchRow = (condition, isFirst) => {
    const [header, ...more] = itemsOf(at(condition, 'headers'));
    const isPlain = isFirst && header !== undefined && more.length === 0 && partsOf(condition).length === 1;
    const match = isPlain && ['', 'Exact'].includes(textAt(header, 'type'))
        ? cohortOf('header', textAt(header, 'name'), textAt(header, 'value'))
        : null;
    return match === null
        ? byHand(condition, `Not converted. ${ONE_COHORT} Matched users get the canary in the first step.`)
        : becomes(condition, { match });
};
const kruise_stepRows = (list, byPods) => {
    const steps = [];
    const rows = itemsOf(list).flatMap((step, index, all) => {
        const matches = itemsOf(at(step, 'matches')).map((one) => matchRow(one, index === 0 && all.length > 1));
        const share = textAt(step, 'traffic') || textAt(step, 'weight') || (/^\d+%$/.exec(textAt(step, 'replicas'))?.[0] ?? '');
        const weight = matches.some(({ fate }) => fate === 'carried') ? 0 : numberIn(share.replace(/%$/, '')) || null;
        if (weight === null || weight === steps.at(-1)?.weight)
            return [lost(step, 'Not converted, because it sets no new weight.')];
        const wrong = unfit(weight, steps, byPods);
        if (wrong !== null)
            return [lost(step, wrong)];
        const duration = durationAt(step, 'pause', 'duration');
        steps.push({ weight, intervalMs: duration ?? 0, approval: duration === null });
        return [
            ...matches,
            duration === null ? changed(at(step, 'pause'), APPROVAL) : carried(at(step, 'pause', 'duration'), '`interval`'),
            ...fatesIn(step, [
                ['traffic weight', carried, 'The weights.'],
                ['replicas', changed, 'The canary is scaled to match its weight.'],
                ['requestHeaderModifier', lost, 'Request headers cannot be modified for the canary.'],
            ]),
        ];
    });
    return [...rows, ...courseRows(list, steps)];
};
const kruise_rowsOf = (spec, world) => {
    const reference = [at(spec, 'workloadRef'), at(spec, 'objectRef', 'workloadRef')].find(isGiven);
    if (reference === undefined)
        return [partial(spec, '`workloadRef`')];
    const other = otherWorkload(reference);
    if (other !== null)
        return [other];
    const strategy = [at(spec, 'strategy', 'blueGreen')].find(isGiven) ?? at(spec, 'strategy', 'canary');
    const routings = at(strategy, 'trafficRoutings');
    const byPods = itemsOf(routings).length === 0;
    return [
        ...deploymentRows(reference, world),
        namespaceRow(spec.source),
        ...(byPods ? [byPodsRow(routings)] : itemsOf(routings).flatMap(kruise_routingRows)),
        ...kruise_stepRows(at(strategy, 'steps'), byPods),
        ...fatesIn(strategy, kruise_OF_STRATEGY),
        ...fatesIn(spec, [['disabled strategy.paused', changed, 'Disable the workflow, or send `command: pause`.']]),
    ];
};
const fromKruise = (source, world) => ({
    tool: 'OpenKruise',
    field: specOf(source),
    rows: kruise_rowsOf(specOf(source), world),
});

// EXTERNAL MODULE: ./lib/kube/objects/json-patch.js
var json_patch = __webpack_require__(15561);
// EXTERNAL MODULE: ./lib/kube/objects/service-host.js
var service_host = __webpack_require__(72100);
;// CONCATENATED MODULE: ./lib/migrate/leave/routes.js




/** The keys under which routes list weighted backends. */
const LISTS = ['backendRefs', 'services', 'route', 'backends', 'alternateBackends'];
const NAMES = [['destination', 'host'], ['serviceName'], ['service'], ['name']];
const pointerOf = ({ path }) => path.map((key) => `/${(0,json_patch/* pointerPart */.x$)(String(key))}`).join('');
const backendsIn = (field) => LISTS.includes(keyOf(field)) && Array.isArray(field.value) ? itemsOf(field) : partsOf(field).flatMap(backendsIn);
const operationsOf = (backend, { from, to, canary, canarySubset }, isAlone) => {
    const field = NAMES.map((path) => at(backend, ...path)).find((one) => textAt(one) !== '');
    const { namespace } = backend.source;
    const service = field === undefined ? null : (0,service_host/* serviceOfHost */.jE)(textAt(field), textAt(backend, 'namespace') || (namespace ?? ''));
    if (field === undefined || service?.namespace !== namespace || !['', 'Service'].includes(textAt(backend, 'kind')))
        return [];
    const guard = (0,json_patch/* testOf */.kT)(pointerOf(field), textAt(field));
    const isCanary = service.name === canary || (service.name === from && textAt(backend, 'destination', 'subset') === canarySubset);
    if (isCanary)
        return isAlone || (numberAt(backend, 'weight') ?? 0) > 0 ? [] : [guard, (0,json_patch/* removeAt */.Wq)(pointerOf(backend))];
    return service.name === from && from !== to
        ? [guard, (0,json_patch/* addAt */.nr)(pointerOf(field), (0,service_host/* hostForService */.nH)(textAt(field), to))]
        : [];
};
/** A rule for the canary alone is the user's own, and would be left with nothing. OpenShift has its first backend apart. */
const isAlone = ({ source, path }) => path.at(-2) !== 'alternateBackends' && itemsOf(at(wholeOf(source), ...path.slice(0, -1))).length === 1;
const routesIn = ({ sources, catalogue }) => sources.filter(({ type }) => catalogue.routeKinds.some(({ kind, group }) => type === `${kind}.${group}`));
/** Entry by entry, last first, and never a whole rule: headers in a route may be secrets. */
const reroute = (routes, rerouting) => routes.map((route) => ({
    route,
    operations: backendsIn(specOf(route))
        .toReversed()
        .flatMap((backend) => operationsOf(backend, rerouting, isAlone(backend))),
}));
const written = (all) => all.filter(({ operations }) => operations.length > 0);
const rerouteCommands = (all) => written(all).map(({ route, operations }) => patch(route, operations));
/** Why a Service has to stay; null: no route names it any more. An ALB has its backends in annotations. */
const stillNamed = (all, service) => {
    const found = all.find(({ route, operations }) => {
        const after = wholeOf({ ...route, content: (0,json_patch/* applied */.Ic)(route.content, operations) });
        const actions = partsOf(at(after, 'metadata', 'annotations')).filter((one) => keyOf(one).includes('/actions.'));
        const text = [JSON.stringify(at(after, 'spec').value), ...actions.map((one) => textAt(one))].join();
        return text.split(/[^a-z0-9-]+/).includes(service);
    });
    return found === undefined
        ? null
        : `The Service \`${service}\` is kept and points to the Deployment, because \`${titleOf(found.route)}\` still refers to it. Remove that reference, then delete the Service.`;
};

;// CONCATENATED MODULE: ./lib/migrate/leave/argo.js










/** Of the Rollout as it is when the script runs: its template may hold secrets, and is not printed. */
const created = ({ rollout, deployment }) => {
    const [spec, strategy] = [specOf(rollout), strategyIn(rollout)];
    const given = (field, ...keys) => Object.fromEntries(keys
        .map((key) => at(field, key))
        .filter(isGiven)
        .map((one) => [keyOf(one), one.value]));
    const rollingUpdate = given(strategy, 'maxSurge', 'maxUnavailable');
    const more = {
        ...given(spec, 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds'),
        ...(Object.keys(rollingUpdate).length > 0 ? { strategy: { rollingUpdate } } : {}),
        ...(Object.keys(roleOf(rollout)).length > 0 ? { template: { metadata: { labels: roleOf(rollout) } } } : {}),
    };
    const manifest = [
        `${kubectlIn(rollout)} create -f - <<EOF`,
        `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${deployment.name}"}, "spec": {"replicas": 0,`,
        ` "selector": ${current(rollout, 'spec.selector')},`,
        ` "template": ${current(rollout, 'spec.template')}}}`,
        'EOF',
    ];
    return [manifest.join('\n'), ...(Object.keys(more).length > 0 ? [patch(deployment, { spec: more })] : [])];
};
/** Until the controller has seen a change, it would undo what follows. */
const patchAndWait = (rollout, operation) => [
    patch(rollout, [operation]),
    kubectl('wait', rollout, `--for=jsonpath='{.status.observedGeneration}'="${current(rollout, 'metadata.generation')}"`, '--timeout=5m'),
];
const startCommands = (scene) => {
    const { rollout, deployment, sources } = scene;
    const isKeptDown = !['', 'never'].includes(textAt(specOf(rollout), 'workloadRef', 'scaleDown'));
    return [
        `replicas=${current(rollout, 'status.replicas')}`,
        ...(refers(rollout) ? [] : created(scene)),
        ...(isKeptDown ? patchAndWait(rollout, (0,json_patch/* addAt */.nr)('/spec/workloadRef/scaleDown', 'never')) : []),
        ...scalersOf(deployment, sources).map(hold),
        ...started(deployment),
    ];
};
const letGo = ({ rollout, services, rule, rerouted }) => {
    const labels = roleOf(rollout);
    const subsets = rule === null ? [] : itemsOf(at(specOf(rule), 'subsets')).filter((one) => isGiven(at(one, 'labels', HASH)));
    const freed = subsets.flatMap((one) => [
        (0,json_patch/* testOf */.kT)(pointerOf(at(one, 'name')), textAt(one, 'name')),
        (0,json_patch/* addAt */.nr)(pointerOf(at(one, 'labels')), withoutHash(at(one, 'labels'))),
    ]);
    return [
        ...patchAndWait(rollout, (0,json_patch/* addAt */.nr)('/spec/strategy', { canary: Object.keys(labels).length > 0 ? { stableMetadata: { labels } } : {} })),
        ...services
            .filter(isPinned)
            .map((one) => patch(one, { metadata: { annotations: { [MANAGED]: null } }, spec: { selector: { [HASH]: null } } })),
        // A TrafficSplit is the Rollout's own, and would go with it.
        ...rerouted
            .filter(({ route }) => isOwnedBy(route, rollout))
            .map(({ route }) => patch(route, [(0,json_patch/* removeAt */.Wq)('/metadata/ownerReferences')])),
        ...rerouteCommands(rerouted),
        // A proxy that still had the old subset would find none of the new pods in it.
        ...(rule === null || freed.length === 0 ? [] : [patch(rule, freed), DRAIN]),
    ];
};
const drained = ({ deployment, own }) => {
    const sets = String.raw `'{range .items[?(@.spec.replicas>0)]}{.metadata.ownerReferences[0].name} {.metadata.labels.pod-template-hash}{"\n"}{end}'`;
    if (own.length === 0)
        return [];
    return [
        `hash=$(${kubectlIn(deployment)} get replicasets -l pod-template-hash -o jsonpath=${sets} | awk -v name=${word(deployment.name)} '$1 == name { print $2 }')`,
        'test -n "$hash"',
        ...own.map((one) => patchWith(one, '{"spec":{"selector":{"pod-template-hash":"$hash"}}}')),
        DRAIN,
    ];
};
const movesOf = (scene) => {
    const { rollout, deployment, sources, own, rerouted, spare } = scene;
    const scaleTargetRef = { apiVersion: objects/* DEPLOYMENT */.uH.apiVersion, kind: objects/* DEPLOYMENT */.uH.kind, name: deployment.name };
    const routes = written(rerouted).map(({ route }) => unchanged(route, 'metadata.generation'));
    return [
        { why: GUARD, commands: [unchanged(rollout, 'status.phase', 'status.currentPodHash'), ...routes] },
        { why: "Start the Deployment with the Rollout's pod template and replica count.", commands: startCommands(scene) },
        { why: 'Detach the Services and route from the Rollout. Both sets of pods serve traffic.', commands: letGo(scene) },
        {
            why: "Point the Services at the Deployment's pods only, and wait for proxies to update.",
            commands: drained(scene),
        },
        {
            why: 'Delete the Rollout, its pods and the objects that only it used.',
            commands: [kubectl('delete', rollout, '--cascade=foreground'), ...spare.map((one) => kubectl('delete', one))],
        },
        {
            why: "Restore the Services' original selectors. Do not skip this, or they will not select the next version.",
            commands: own
                .filter((one) => !spare.includes(one))
                .map((one) => patch(one, { spec: { selector: { 'pod-template-hash': null } } })),
        },
        {
            why: 'Point the autoscaler at the Deployment.',
            commands: [
                ...scalersOf(rollout, sources).map((one) => patch(one, { spec: { scaleTargetRef } })),
                ...scalersOf(deployment, sources).flatMap((one) => free(one)),
            ],
        },
    ];
};
/** `world`: of the Rollout's namespace. */
const leaveArgo = (rollout, world) => {
    const scene = sceneOf(rollout, world);
    const why = obstacle(scene);
    if (why !== null)
        return (0,units/* problem */.CC)(why);
    const { services, own, rerouted, deployment, spare } = scene;
    const canary = textAt(strategyIn(rollout), 'canaryService');
    const stays = `The Service \`${canary}\` is kept, because its backend entry was not found in any route in this namespace. Delete it once nothing refers to it.`;
    const routes = written(rerouted).map(({ route }) => route);
    return (0,units.ok)({
        before: [
            ...ownerNotes([rollout, ...services, ...routes]),
            ...services
                .filter((one) => !own.includes(one))
                .map((one) => `\`${titleOf(one)}\` also selects other pods and is left unchanged. The Rollout's pods leave it as in a rolling update.`),
        ],
        moves: movesOf(scene),
        after: [
            ...(canary === '' || spare.length > 0 ? [] : [stillNamed(rerouted, canary) ?? stays]),
            `In your manifests, replace the Rollout with the Deployment \`${deployment.name}\`, including its \`replicas\`.`,
            ...spare.map((one) => `Remove \`${titleOf(one)}\` from your manifests.`),
            ...[...routes, ...scalersOf(rollout, scene.sources)].map((one) => `Update \`${titleOf(one)}\` in your manifests to match the cluster.`),
        ],
    });
};
// What the controller writes and takes back: argo-rollouts 9f8d111, service/service.go and rollout/trafficrouting/istio/controller.go.
const HASH = 'rollouts-pod-template-hash';
const MANAGED = 'argo-rollouts.argoproj.io/managed-by-rollouts';
const strategyIn = (rollout) => strategyOf(specOf(rollout));
const refers = (rollout) => isGiven(at(specOf(rollout), 'workloadRef'));
const subsetsOf = (rollout) => at(strategyIn(rollout), 'trafficRouting', 'istio', 'destinationRule');
const withoutHash = ({ value }) => Object.fromEntries(Object.entries((0,selecting/* texts */.Te)(value)).filter(([key]) => key !== HASH));
/** Labels that the controller puts on the pods that serve; a Service may select by them. */
const roleOf = (rollout) => (0,selecting/* texts */.Te)(at(strategyIn(rollout), keyOf(strategyIn(rollout)) === 'canary' ? 'stableMetadata' : 'activeMetadata', 'labels')
    .value);
const isPodOf = (pod, rollout) => {
    const metadata = at(wholeOf(pod), 'metadata');
    const owner = textAt(metadata, 'ownerReferences', 0, 'name');
    const ofDeployment = `${deploymentNameOf(specOf(rollout))}-${textAt(metadata, 'labels', 'pod-template-hash')}`;
    return owner === `${rollout.name}-${textAt(metadata, 'labels', HASH)}` || owner === ofDeployment;
};
/** The pods that a Service has once the hash is out of its selector. */
const podsBehind = (service, sources) => {
    const selector = at(specOf(service), 'selector');
    const isSelected = (pod) => (0,selecting/* matches */.cK)({ matchLabels: withoutHash(selector), matchExpressions: [] }, (0,selecting/* texts */.Te)(at(wholeOf(pod), 'metadata', 'labels').value));
    const isOver = (pod) => ['Succeeded', 'Failed'].includes(textAt(wholeOf(pod), 'status', 'phase'));
    return partsOf(selector).length === 0
        ? []
        : sources.filter((one) => isA(one, objects/* POD */.Sm) && !isOver(one) && isSelected(one));
};
const isPinned = (service) => isGiven(at(specOf(service), 'selector', HASH));
const obstacle = ({ rollout, deployment, sources, services, own }) => {
    const [status, strategy] = [at(wholeOf(rollout), 'status'), strategyIn(rollout)];
    if (textAt(status, 'phase') === '')
        return 'The Rollout has no `status.phase`. Its controller is missing, or too old to report when it has released the Services.';
    if (textAt(status, 'phase') !== 'Healthy' || textAt(status, 'stableRS') !== textAt(status, 'currentPodHash'))
        return `The Rollout is \`${textAt(status, 'phase')}\`, so its template may differ from the serving pods. Let the rollout finish, or revert it if it was aborted, then rerun \`migrate\`.`;
    if (numberAt(specOf(rollout), 'replicas') === 0)
        return 'The Rollout has no pods, so you can replace it with a Deployment directly.';
    const plugins = partsOf(at(strategy, 'trafficRouting', 'plugins')).filter((one) => !/gatewayapi|contour|openshift/i.test(keyOf(one)));
    const unknown = [at(strategy, 'pingPong'), at(strategy, 'trafficRouting', 'appMesh'), ...plugins].find(isGiven);
    if (unknown !== undefined)
        return `Cutover is not supported for \`${keyOf(unknown)}\`.`;
    const exists = named(sources, rollout, objects/* DEPLOYMENT */.uH, deployment.name) !== null;
    if (exists !== refers(rollout))
        return `The Deployment \`${deployment.name}\` ${exists ? 'already exists next to the Rollout. Delete it if it is a leftover' : 'does not exist. Apply it'}, then rerun \`migrate\`.`;
    const loose = services.find((one) => isPinned(one) && (!own.includes(one) || partsOf(at(specOf(one), 'selector')).length === 1));
    if (loose !== undefined)
        return `Only Argo's hash limits \`${titleOf(loose)}\` to these pods. Give it a selector that matches only them, then rerun \`migrate\`.`;
    return refers(rollout) && Object.keys(roleOf(rollout)).length > 0
        ? "Argo adds pod labels that the Deployment's pods would lack. Move them from the strategy to the pod template, release that change, then rerun `migrate`."
        : null;
};
const sceneOf = (rollout, world) => {
    const { sources } = world;
    const isMine = (pod) => isPodOf(pod, rollout);
    // One with another hash is another Rollout's.
    const hashes = ['', textAt(wholeOf(rollout), 'status', 'stableRS')];
    const services = sources.filter((one) => isA(one, objects/* SERVICE */.YV) &&
        hashes.includes(textAt(specOf(one), 'selector', HASH)) &&
        podsBehind(one, sources).some(isMine));
    const rule = named(sources, rollout, DESTINATION_RULE, textAt(subsetsOf(rollout), 'name'));
    const stable = rule === null ? '' : (textAt(specOf(rule), 'host').split('.')[0] ?? '');
    const canary = textAt(strategyIn(rollout), 'canaryService');
    // The second Ingress for ingress-nginx goes with the Rollout.
    const routes = routesIn(world).filter((one) => !(isOwnedBy(one, rollout) && one.type.startsWith('Ingress.')));
    const rerouted = reroute(routes, {
        from: stable,
        to: stable,
        canary,
        canarySubset: textAt(subsetsOf(rollout), 'canarySubsetName'),
    });
    // A route that was not seen, as one of another namespace, may still name the Service.
    const isRouteRead = written(rerouted).length > 0 || routes.length < routesIn(world).length;
    const isSpare = (one) => isA(one, objects/* SERVICE */.YV) && one.name === canary && stillNamed(rerouted, canary) === null;
    return {
        rollout,
        deployment: { type: typeOf(objects/* DEPLOYMENT */.uH), name: deploymentNameOf(specOf(rollout)), namespace: rollout.namespace },
        sources,
        services,
        own: services.filter((one) => podsBehind(one, sources).every(isMine)),
        rule,
        rerouted,
        spare: isRouteRead || !isGiven(at(strategyIn(rollout), 'trafficRouting')) ? sources.filter(isSpare) : [],
    };
};

;// CONCATENATED MODULE: ./lib/migrate/leave/flagger.js








const FINALIZER = 'finalizer.flagger.app';
/** They find the primary's pods by objects of their own, not by a Service. */
const WITHOUT_ORDER = ['appmesh', 'gloo', 'kuma', 'knative'];
const NO_ROUTE = 'No route managed by Flagger was found. If Flagger runs without a router, set `provider: kubernetes` on the Canary, then rerun `migrate`.';
const flagger_podsOf = (deployment) => (0,shape/* canonical */.$N)(at(specOf(deployment), 'template', 'spec').value).replaceAll('-primary"', '"');
const flagger_obstacle = (canary, target, primary) => {
    const status = at(wholeOf(canary), 'status');
    if (!['Initialized', 'Succeeded', 'Failed'].includes(textAt(status, 'phase')) || numberAt(status, 'canaryWeight'))
        return `A rollout is in progress (\`${textAt(status, 'phase')}\`). Rerun \`migrate\` when it has finished.`;
    return flagger_podsOf(target) === flagger_podsOf(primary)
        ? null
        : `\`${titleOf(target)}\` differs from the serving pods, for example after a failed release. A cutover would send it all traffic. Revert it to match \`${primary.name}\`, then rerun \`migrate\`.`;
};
/** `configmap/NAME` and `secret/NAME`, of which the primary has copies. */
const trackedBy = (canary) => partsOf(at(wholeOf(canary), 'status', 'trackedConfigs')).map(keyOf);
const configOf = ({ namespace }, key, suffix = '') => ({
    type: key.startsWith('secret/') ? 'secret' : 'configmap',
    name: `${key.slice(key.indexOf('/') + 1)}${suffix}`,
    namespace,
});
/** By checksum: the script shows each command that it runs, with its values. */
const sameData = (canary, key) => {
    const sumOf = (suffix) => `"$({ ${kubectl('get', configOf(canary, key, suffix), "-o jsonpath='{.data}'")} || echo unread${suffix}; } | cksum)"`;
    return `test ${sumOf('')} = ${sumOf('-primary')}`;
};
const flagger_letGo = (canary) => {
    const all = itemsOf(at(wholeOf(canary), 'metadata', 'finalizers')).map((one) => textAt(one));
    const finalizers = all.filter((one) => one !== FINALIZER);
    return [
        ...(all.includes(FINALIZER)
            ? [patch(canary, { metadata: { finalizers }, spec: { revertOnDeletion: false } })]
            : []),
        kubectl('delete', canary, '--cascade=orphan'),
    ];
};
/** The primary differs from the target by one label. */
const repointed = ({ target, primary, sources }) => partsOf(at(specOf(primary), 'selector', 'matchLabels')).flatMap((label) => {
    const selector = { [keyOf(label)]: textAt(specOf(target), 'selector', 'matchLabels', keyOf(label)) };
    return sources
        .filter((one) => isA(one, objects/* SERVICE */.YV) && textAt(specOf(one), 'selector', keyOf(label)) === textAt(label))
        .map((service) => patch(service, { spec: { selector } }));
});
/** Flagger has `trafficPolicy` only on the hosts that the route is about to leave. */
const policyCopy = ({ canary, sources }) => {
    const apex = apexOf(specOf(canary));
    const rule = named(sources, canary, DESTINATION_RULE, `${apex}-primary`);
    const trafficPolicy = rule === null ? undefined : at(specOf(rule), 'trafficPolicy').value;
    const hasOwn = sources.some((one) => isA(one, DESTINATION_RULE) && [one.name, textAt(specOf(one), 'host').split('.')[0]].includes(apex));
    if (rule === null || trafficPolicy === undefined || hasOwn)
        return [];
    const copy = {
        apiVersion: textAt(wholeOf(rule), 'apiVersion'),
        kind: DESTINATION_RULE.kind,
        metadata: { name: apex },
        spec: { host: apex, trafficPolicy },
    };
    return [`${kubectlIn(canary)} create -f - <<'EOF'\n${JSON.stringify(copy)}\nEOF`];
};
/** Two primaries may share one copy. */
const spareConfigs = ({ canary, sources }) => {
    const shared = sources.filter((one) => one !== canary && isA(one, CANARY)).flatMap(trackedBy);
    return trackedBy(canary)
        .filter((key) => !shared.includes(key))
        .map((key) => configOf(canary, key, '-primary'));
};
const flagger_movesOf = (scene) => {
    const { canary, target, primary, sources, rerouted, spare } = scene;
    const [scalers, copies] = [
        scalersOf(target, sources),
        scalersOf(primary, sources).filter((one) => isOwnedBy(one, canary)),
    ];
    const same = [target, ...written(rerouted).map(({ route }) => route)].map((one) => unchanged(one, 'metadata.generation'));
    return [
        { why: GUARD, commands: [unchanged(canary, 'status.phase'), ...same] },
        {
            why: "Stop if a ConfigMap or Secret differs from the primary's copy, because that change was never promoted.",
            commands: trackedBy(canary).map((key) => sameData(canary, key)),
        },
        { why: 'Delete the Canary and orphan its objects. The primary keeps serving.', commands: flagger_letGo(canary) },
        {
            why: "Scale your Deployment to the primary's replica count.",
            commands: [`replicas=${current(primary, 'spec.replicas')}`, ...scalers.map(hold), ...started(target)],
        },
        {
            why: 'Point the Services and route at it, and wait for proxies to update.',
            commands: [...policyCopy(scene), ...repointed(scene), ...rerouteCommands(rerouted), DRAIN],
        },
        {
            why: "Delete Flagger's objects, which no longer get traffic.",
            commands: [...spare, ...copies, primary, ...spareConfigs(scene)].map((one) => kubectl('delete', one)),
        },
        {
            why: "Re-enable your autoscaler with the primary's replica range.",
            commands: scalers.flatMap((one) => free(one, copies.find(({ type }) => type === one.type))),
        },
    ];
};
const orderOf = (three, world, provider) => {
    const { canary, target, primary } = three;
    const [{ sources }, spec] = [world, specOf(canary)];
    const rerouting = {
        from: `${apexOf(spec)}-primary`,
        to: stableServiceOf(spec, provider),
        canary: `${apexOf(spec)}-canary`,
    };
    // For an Ingress or ApisixRoute of the user's, Flagger makes a second one.
    const second = routesIn(world).filter((one) => isOwnedBy(one, canary) && /^(?:Ingress|ApisixRoute)\./.test(one.type));
    const rerouted = reroute(routesIn(world).filter((one) => !second.includes(one)), rerouting);
    // Requests may reach the primary by a way that was not seen.
    if (provider !== 'kubernetes' && second.length === 0 && written(rerouted).length === 0)
        return (0,units/* problem */.CC)(NO_ROUTE);
    const services = [rerouting.canary, rerouting.from].filter((name) => name !== rerouting.to);
    const gone = services.filter((name) => stillNamed(rerouted, name) === null);
    const spare = [...second, ...sources.filter((one) => isA(one, objects/* SERVICE */.YV, DESTINATION_RULE) && gone.includes(one.name))];
    const kept = sources.filter((one) => isOwnedBy(one, canary) && !spare.includes(one) && (isA(one, objects/* SERVICE */.YV) || routesIn(world).includes(one)));
    return (0,units.ok)({
        before: [
            ...ownerNotes([canary, target]),
            `Find everything other than this namespace's routes that refers to \`${rerouting.from}\` or its label, such as clients, policies, PodDisruptionBudgets and monitors. Make it cover \`${target.name}\` too.`,
        ],
        moves: flagger_movesOf({ canary, target, primary, sources, rerouted, spare }),
        after: [
            ...services.flatMap((name) => stillNamed(rerouted, name) ?? []),
            'Remove the Canary from your manifests. Give the Deployment `replicas` or an autoscaler.',
            ...kept.map((one) => `Add \`${titleOf(one)}\` to your manifests, using the output of \`kubectl get -o yaml\`.`),
        ],
    });
};
/** `world`: of the Canary's namespace. */
const leaveFlagger = (canary, world, provider) => {
    const { sources } = world;
    const spec = specOf(canary);
    if (WITHOUT_ORDER.includes(provider))
        return (0,units/* problem */.CC)(`Cutover is not supported for the provider \`${provider}\`, which does not select pods through Services alone.`);
    const [target = null, primary = null] = ['', '-primary'].map((suffix) => named(sources, canary, objects/* DEPLOYMENT */.uH, `${textAt(spec, 'targetRef', 'name')}${suffix}`));
    if (target === null || primary === null)
        return (0,units/* problem */.CC)('The target Deployment or its primary does not exist, so Flagger has not initialised this Canary.');
    const why = flagger_obstacle(canary, target, primary);
    return why === null ? orderOf({ canary, target, primary }, world, provider) : (0,units/* problem */.CC)(why);
};

;// CONCATENATED MODULE: ./lib/migrate/print/files.js


const CHECKOUT = 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1';
const permissionsOf = (inputs) => {
    const needsToken = Object.keys(inputs).some((key) => key.endsWith('-login'));
    return `permissions: { contents: read, pull-requests: write, statuses: write${needsToken ? ', id-token: write' : ''} }`;
};
const stepsOf = (action, command, inputs) => `    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT}
        with:
          persist-credentials: false
      - uses: ${action}
        with:
          command: ${command}
${yamlOf(inputs).replace(/^(?=.)/gm, ' '.repeat(10))}`;
const workflowOf = (inputs, { name, action }) => `name: release ${name}
on:
  push:
    branches: [main]
${permissionsOf(inputs)}
concurrency: { group: release-${name}, cancel-in-progress: false }
jobs:
  release:
    # needs: build # your job that pushes the image
${stepsOf(action, 'plan # remove after reviewing the plan', inputs)}`;
/** Without a concurrency group, so that it never waits in a queue. */
const rollbackOf = ({ image: _, ...inputs }, { name, action }) => `name: roll back ${name}
on: workflow_dispatch
${permissionsOf(inputs)}
jobs:
  rollback:
${stepsOf(action, 'rollback', { 'skip-analysis': 'true', ...inputs })}`;
/** The config file and the workflows. */
const filesOf = (config, inputs, naming, hasRollback) => {
    const { name, isAlone } = naming;
    const path = isAlone ? CONFIG_PATH : `.github/canary/${name}.yml`;
    const given = { ...(isAlone ? {} : { config: path }), ...inputs, kubeconfig: expression('secrets.KUBECONFIG') };
    return [
        { path, text: yamlOf(config) },
        { path: `.github/workflows/release-${name}.yml`, text: workflowOf(given, naming) },
        ...(hasRollback ? [{ path: `.github/workflows/rollback-${name}.yml`, text: rollbackOf(given, naming) }] : []),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/translate.js













const releasesOf = (source, world) => {
    if (isA(source, CANARY))
        return [fromCanary(source, world)];
    if (isA(source, ROLLOUT))
        return [fromRollout(source, world)];
    if (isA(source, KRUISE_ROLLOUT))
        return [fromKruise(source, world)];
    return source.type === WORKFLOW ? fromWorkflow(source, world) : [];
};
const NO_SETTINGS = ['apiVersion', 'kind', 'metadata', 'status'];
/** With a row for every field of every object that has a part in the release. */
const complete = (rows) => [
    ...rows,
    ...[...new Set(rows.map(({ field }) => field.source))]
        .filter(({ type }) => type !== WORKFLOW)
        .flatMap((source) => partsOf(wholeOf(source)))
        .filter((field) => !NO_SETTINGS.includes(keyOf(field)))
        .flatMap((field) => unaccounted(field, rows)),
];
const leavingOf = (source, world, { unlisted }) => {
    if (source.file !== null || !isA(source, CANARY, ROLLOUT))
        return null;
    const missing = unlisted?.get(source.namespace ?? '') ?? [];
    if (missing.length > 0)
        return (0,units/* problem */.CC)(`The cutover depends on resources that could not be listed: ${missing.map((one) => `\`${one}\``).join(', ')}. Grant \`list\` on them, then rerun \`migrate\`.`);
    const here = { ...world, sources: world.sources.filter(({ namespace }) => namespace === source.namespace) };
    return isA(source, CANARY)
        ? leaveFlagger(source, here, providerOf(specOf(source), world.sources))
        : leaveArgo(source, here);
};
const whyUnused = (source) => {
    if (isA(source, ...NAMED_KINDS))
        return 'is not used by any converted release';
    if (isA(source, EXPERIMENT))
        return 'is not supported. Every step compares the canary with stable instead';
    return /^(?:Canary|Rollout)\b/.test(source.type)
        ? `is a \`${source.type}\`, which is not from a supported API group`
        : null;
};
const unused = (sources, releases) => {
    const used = new Set(releases.flatMap(({ rows }) => rows.map(({ field }) => field.source)));
    return sources.flatMap((source) => {
        const why = used.has(source) ? null : whyUnused(source);
        return why === null ? [] : [{ place: placeOf(wholeOf(source)), why: `\`${titleOf(source)}\` ${why}` }];
    });
};
const translate_nameOf = ({ rows, field }) => String(settle_keysOf(rows).config['deployment'] ?? field.source.name).replace(/^ksvc\//, '') || 'app';
const isRequested = (release, { deployment, namespace }) => {
    const { source } = release.field;
    const isHere = namespace === null || (source.namespace ?? namespace) === namespace;
    return isHere && (deployment === null || [translate_nameOf(release), source.name].includes(deployment));
};
/** Each release that was found, as files that our own checks accept. */
const translate = (found, request) => {
    const world = { sources: found.sources, catalogue: request.catalogue };
    const all = found.sources.flatMap((source) => releasesOf(source, world));
    const settled = all
        .filter((one) => isRequested(one, request))
        .map((one) => ({ ...one, name: translate_nameOf(one), ...settle(one.rows, request.catalogue) }));
    const whole = settled.filter(({ keys }) => keys !== null);
    const migrations = settled.map((one) => {
        const { keys, rows, name, ...rest } = one;
        if (keys === null)
            return { ...rest, name, rows: rows.filter(({ fate }) => fate !== 'carried'), files: [], leaving: null };
        const nth = whole.filter((other) => other.name === name).indexOf(one) + 1;
        const naming = { name: nth === 1 ? name : `${name}_${nth}`, isAlone: whole.length === 1, action: request.action };
        return {
            ...rest,
            name,
            rows: complete(rows),
            files: filesOf(keys.config, keys.inputs, naming, rows.some((row) => row.isFastRollback)),
            leaving: leavingOf(one.field.source, world, found),
        };
    });
    return {
        migrations,
        skipped: [...found.skipped, ...(request.deployment === null ? unused(found.sources, all) : [])],
    };
};

// EXTERNAL MODULE: ./lib/rollout/model/rejection.js
var rejection = __webpack_require__(52960);
// EXTERNAL MODULE: ./lib/routers/index.js + 60 modules
var routers = __webpack_require__(9798);
// EXTERNAL MODULE: ./lib/frontend/compose.js + 168 modules
var compose = __webpack_require__(21891);
// EXTERNAL MODULE: ./lib/frontend/configure.js
var configure = __webpack_require__(99172);
// EXTERNAL MODULE: ./lib/frontend/early-warnings.js
var early_warnings = __webpack_require__(72617);
// EXTERNAL MODULE: ./lib/frontend/files/workspace-file.js
var workspace_file = __webpack_require__(26112);
// EXTERNAL MODULE: external "node:fs"
var external_node_fs_ = __webpack_require__(73024);
;// CONCATENATED MODULE: ./lib/frontend/files/workspace-folder.js


const NOT_OURS = ['.git', 'node_modules', 'vendor'];
/** Links to folders are not followed. */
const below = (workspace, folder) => (0,external_node_fs_.readdirSync)((0,external_node_path_.join)(workspace, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = external_node_path_.posix.join(folder, entry.name);
    if (entry.isDirectory())
        return NOT_OURS.includes(entry.name) ? [] : below(workspace, path);
    return /\.ya?ml$/i.test(entry.name) ? [path] : [];
});
/** The YAML files in and below a folder of the workspace; null: the path is no such folder. */
const yamlFilesIn = (workspace, folder) => {
    const full = (0,external_node_path_.join)(workspace, folder);
    if (!(0,external_node_fs_.existsSync)(full) || !(0,external_node_fs_.statSync)(full).isDirectory())
        return null;
    const inside = (0,external_node_path_.relative)((0,external_node_fs_.realpathSync)(workspace), (0,external_node_fs_.realpathSync)(full));
    return inside.startsWith('..') || (0,external_node_path_.isAbsolute)(inside) ? null : below(workspace, folder).toSorted();
};

;// CONCATENATED MODULE: ./lib/frontend/migrate.js


















const CLUSTER = 'cluster';
/** What `helm template` prints of a whole platform. */
const LARGEST_KIB = 16_384;
const mistake = (message) => (0,position/* findingAt */.dz)('migrate-source-not-found', (0,position/* atInput */.Qh)('from'), message);
const filesAt = (workspace, given) => {
    const written = given === workspace ? '.' : (0,configure/* withinWorkspace */.rG)(given, workspace) || '.';
    if (written === CLUSTER)
        return (0,units/* problem */.CC)('`cluster` cannot be combined with paths. For a folder of that name, use `./cluster`');
    const wrong = (0,text_path/* pathProblem */.z9)(written, 'the files to migrate');
    if (wrong !== null)
        return (0,units/* problem */.CC)(wrong);
    const path = external_node_path_.posix.normalize(written.replaceAll('\\', '/'));
    const all = path.includes('*')
        ? yamlFilesIn(workspace, '.')?.filter((one) => external_node_path_.posix.matchesGlob(one, path))
        : yamlFilesIn(workspace, path);
    if (all?.length)
        return (0,units.ok)(all);
    const read = all === null ? (0,workspace_file/* readWorkspaceFile */.s)(workspace, path, LARGEST_KIB) : null;
    if (read?.kind === 'read')
        return (0,units.ok)([path]);
    return (0,units/* problem */.CC)(read?.kind === 'refused'
        ? read.why
        : `No YAML file found at ${(0,words/* quote */.hD)(path)} in the workspace. Check that the repository is checked out before this step`);
};
const fromFiles = ({ context }, paths) => {
    const workspace = context.workspace ?? process.cwd();
    const all = paths.map((path) => filesAt(workspace, path));
    const issues = all.flatMap((one) => (one.ok ? [] : [mistake(one.problem)]));
    if (issues.length > 0)
        return (0,units/* problem */.CC)((0,rejection/* misconfigured */.o7)(issues));
    const readOne = (path) => {
        const read = (0,workspace_file/* readWorkspaceFile */.s)(workspace, path, LARGEST_KIB);
        if (read.kind === 'read')
            return readSources({ path, text: read.text });
        return { sources: [], skipped: read.kind === 'refused' ? [{ place: path, why: read.why }] : [] };
    };
    return (0,units.ok)(together([...new Set(all.flatMap((one) => (one.ok ? one.value : [])))].map(readOne)));
};
const fromCluster = async (run, settings, namespace) => {
    const cluster = (0,compose/* connectTo */.m6)(run, { settings, early: (0,early_warnings/* earlyWarnings */.R)(run) }, (0,compose/* token */.Sh)());
    if (!cluster.ok)
        return (0,units/* problem */.CC)((0,rejection/* unconnected */.l)(cluster.problem));
    const where = namespace === '*' ? '' : (namespace ?? cluster.value.defaultNamespace);
    const found = await readCluster(cluster.value, where, routers/* routeKinds */.t.map(({ kind }) => kind), run.cancelled);
    if (found.kind === 'ok')
        return (0,units.ok)(found.value);
    return (0,units/* problem */.CC)(found.kind === 'forbidden'
        ? (0,rejection/* rejection */.cz)('forbidden', `${found.message}. \`migrate\` needs the \`list\` permission on these resources`)
        : (0,rejection/* rejection */.cz)('cluster-unreachable', found.message));
};
/** As the workflow that runs it names this action. */
const migrate_actionOf = ({ environment }) => {
    const own = `${environment['GITHUB_ACTION_REPOSITORY'] ?? ''}@${environment['GITHUB_ACTION_REF'] ?? ''}`;
    return /^[\w.-]+\/[\w.-]+@[\w./-]+$/.test(own) ? own : 'OWNER/canary-rollout@v1';
};
const migrate_translated = async (run) => {
    const { values, unknown } = run.inputs;
    // Ignore the config file: it belongs to an already migrated release, and its `deployment` would filter out the
    // others.
    const read = (0,config_read/* readSpec */.O)({ inputs: values, unknownInputs: unknown, file: null }, configure/* CATALOGUE */.yh);
    for (const warning of read.warnings)
        run.log.warning((0,position/* renderFinding */.Kj)(warning));
    if (!('control' in read))
        return (0,units/* problem */.CC)((0,rejection/* misconfigured */.o7)('issues' in read ? read.issues : []));
    const { namespace, deployment } = read.control;
    const paths = (0,text_tree/* piecesOf */.Xe)((0,text_tree/* inputTree */.Jd)('from', values['from']?.trim() || '.')).map(({ text }) => text);
    const isLive = paths.join().toLowerCase() === CLUSTER;
    const found = isLive ? await fromCluster(run, read.settings, namespace) : fromFiles(run, paths);
    if (!found.ok)
        return found;
    const asked = {
        deployment,
        namespace: namespace === '*' ? null : namespace,
        action: migrate_actionOf(run),
        catalogue: configure/* CATALOGUE */.yh,
    };
    const translation = translate(found.value, asked);
    if (translation.migrations.length > 0)
        return (0,units.ok)(translation);
    const which = `${deployment === null ? '' : ` for ${(0,words/* quote */.hD)(deployment)}`}${asked.namespace === null ? '' : ` in ${(0,words/* quote */.hD)(asked.namespace)}`}`;
    const next = isLive ? "Use `namespace: '*'` to search all namespaces" : 'Set `from` to other files, or to `cluster`';
    const nothing = mistake(`No Canary, Rollout or k8s-deploy step found${which}. ${next}`);
    return (0,units/* problem */.CC)((0,rejection/* misconfigured */.o7)([nothing, ...translation.skipped.map(({ place, why }) => mistake(`\`${place}\`: ${why}`))]));
};
const migrationOutcome = (made) => made.ok
    ? {
        kind: 'accepted',
        reason: { code: 'translated', text: headlineOf(made.value), metric: null },
        rollouts: [],
        failed: false,
    }
    : made.problem;

// EXTERNAL MODULE: ./lib/github/reporters.js + 1 modules
var reporters = __webpack_require__(70028);
// EXTERNAL MODULE: ./lib/report/comment.js + 7 modules
var comment = __webpack_require__(83111);
// EXTERNAL MODULE: ./lib/report/plain-text.js
var plain_text = __webpack_require__(11984);
// EXTERNAL MODULE: ./lib/report/result.js
var result = __webpack_require__(7393);
// EXTERNAL MODULE: ./lib/action/runner/annotations.js + 1 modules
var annotations = __webpack_require__(58365);
// EXTERNAL MODULE: ./lib/action/runner/log.js
var runner_log = __webpack_require__(72635);
// EXTERNAL MODULE: ./lib/action/runner/outputs.js
var runner_outputs = __webpack_require__(30259);
;// CONCATENATED MODULE: ./lib/action/migrate.js










/** Runs `command: migrate` and returns the exit code. It posts no comment and no commit status. */
const migrate = async (run) => {
    const { log, context } = run;
    const made = await migrate_translated(run);
    const now = clock/* systemClock */.m.now();
    const outcome = migrationOutcome(made);
    const summary = (0,reporters/* createSummaryFile */.vx)({ context, warn: log.warning });
    await summary.write(made.ok ? summaryOf(made.value) : (0,comment/* renderSummary */.Br)(outcome, { now, journal: [], pods: [], podLines: false }));
    if (made.ok)
        log.block('Migration report', (0,plain_text/* plainText */.w)(logOf(made.value)));
    else
        (0,annotations/* annotate */.f)(outcome, { now, fails: true }, runner_log/* printLine */.wi);
    const outputs = (0,result/* outputsOf */.Yz)(outcome, { commentUrl: null, reportPath: summary.path() });
    (0,runner_log/* attempt */.CD)(log, 'outputs', () => (0,runner_outputs/* writeOutputs */.K)(outputs));
    log.headline(outputs.reason);
    return made.ok ? 0 : 1;
};


/***/ })

};
