"use strict";const e=require("./index.js"),t=require("./exits.js"),n=require("./configure.js"),r=require("./print.js"),i=require("./files.js");var a=t.ut();const o=[`command`,`kubeconfig`,`context`,`config`,`github-token`],s=e=>!o.includes(e),c=[`deployment`,`canary-deployment`,`service`,`route`,`weights`,`interval`,`prometheus`,`scrape`,`metrics`],l=t=>{let n=e=>c.includes(e)?c.indexOf(e):c.length;return e.d.filter(({name:e})=>e in t&&s(e)).sort((e,t)=>n(e.name)-n(t.name))},u=e=>e.until===`verdict`,d=({name:e,inConfigFile:t},r)=>{let i=r[e]??``;if(e===`require-analysis`&&`deployment`in r||e===`until`&&u(r)||e===`prometheus`&&(`prometheus-headers`in r||`prometheus-login`in r))return!1;let a=/\$\{\{\s*secrets\./.test(i)||e===`prometheus`&&n.p(i);return t&&e!==`image`&&!a},f=e=>{let t=l(e).filter(t=>d(t,e)).map(({name:t,type:n})=>{let r=e[t]??``;return[t,n===`yaml`||n===`boolean`||/^[1-9]\d*$/.test(r)?(0,a.parse)(r):r]});return Object.fromEntries(t)},p=(e,t,n)=>{let r=e.getIn(t);for(let{key:e}of(0,a.isMap)(r)?r.items:[])(0,a.isScalar)(e)&&(e.commentBefore=n[String(e.value)]?.replace(/^/gm,` `)??null)},m=(e,t={},n=/* @__PURE__ */ new Map)=>{let r=Object.fromEntries([...n].map(([e,t])=>[e,f(t.values)])),o={...f(e),...n.size>0&&{services:r}},s=(0,a.parseDocument)(i.l(o));p(s,[],t);for(let[e,t]of n)p(s,[`services`,e],t.comments);return{path:e.config??`.github/canary.yml`,text:s.toString({lineWidth:0})}},h=e=>e.toUpperCase().replaceAll(`-`,`_`),g=e=>l(e).filter(({secret:e})=>e).map(({name:e})=>h(e)),_=e=>l(e).filter(t=>!d(t,e)&&!t.secret&&t.name!==`namespace`).map(({name:e})=>e),v=e=>e.replace(/^(?=.)/gm,` `.repeat(10)),y=e=>{let t=e.filter(({input:e})=>e===`helm`).map(({name:e})=>[e,i.s(`secrets.${e}`)]);return t.length===0?``:`        env:
${v(i.l(Object.fromEntries(t)))}`},b=(e,t)=>{let n=[];return(t||Object.keys(e).some(e=>e.endsWith(`-login`)))&&n.push(`  id-token: write # cloud authentication
`),/\bworkflow\s*:/.test(e.checks??``)&&n.push("  actions: write # workflows in `checks`\n"),e[`deployment-record`]===`true`&&n.push(`  artifact-metadata: write # deployment records
`),n},x=(e,{name:t})=>t??e.deployment?.split(`,`)[0],S=(e,{loginSteps:t=[],extraInputs:n})=>{let{config:r}=e,a=l(e).filter(t=>!d(t,e)).map(({name:t,secret:n})=>[t,n?i.s(`secrets.${h(t)}`):e[t]]);return{...Object.fromEntries(a),...r!==void 0&&r!==`.github/canary.yml`&&{config:r},...n,...t.length===0&&{kubeconfig:i.s(`secrets.KUBECONFIG`)}}},C=(e,{actionRef:t,secretReferences:n,loginSteps:r=[],imageSteps:o=[],comment:s},c=[])=>{let l=[...o,...r].map(e=>(0,a.stringify)([e],{lineWidth:0}));return s!==void 0&&l.push(`${s.replace(/^/gm,`# `)}
`),`    runs-on: ubuntu-latest
    steps:
      - uses: ${i.t}
        with:
          persist-credentials: false
${l.join(``).replace(/^(?=.)/gm,` `.repeat(6))}      - uses: ${[t,...c].join(`
        `)}
${y(n)}        with:
${v(i.l(e))}`},w=(e,{loginSteps:t=[]})=>`permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${b(e,t.length>0).join(``)}`,T=(e,t)=>{let n=x(e,t),r=S(e,t),i=u(e)?`${C(r,t,[`id: canary`])}      # Stable has not changed yet. Replace this script with your commit of the new version, or your deploy command.
      # A push needs \`contents: write\` and \`persist-credentials: true\` above. See docs/guides/gitops.md.
      # Put [skip ci] in the commit message, or a push with another token than the job's starts this workflow again.
      - name: deploy
        if: contains(fromJSON('["passed", "unchanged"]'), steps.canary.outputs.status)
        run: |
          echo "::error::Nothing was deployed. Replace the deploy step of this workflow with your own"
          exit 1
`:C(r,t),a=`name: release ${n}
on:
  push:
    branches: [${JSON.stringify(t.branch)}]
  workflow_dispatch:

${w(e,t)}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${n}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
${i}`;return{path:`.github/workflows/release-${n}.yml`,text:a}},E=(t,n)=>{let r=x(t,n),a=S(t,n),{image:o,apply:s,until:c,"require-analysis":l,...d}=a,f=!u(t),p=f&&{"skip-analysis":i.s(`inputs.skip-analysis`)},m=C({command:i.s(`inputs.command`),...p,...d},{...n,imageSteps:[],comment:void 0}),h=Object.entries(a).filter(([t])=>!e.b.some(({name:e})=>e===t)),g=C({command:`plan`,...Object.fromEntries(h),"commit-status":`false`},{...n,comment:`A plan pulls no image, so the image need not be built yet.`},[`id: plan`,`continue-on-error: true`]),[_,v]=f?[`abort, rollback`,`rollback undoes the last promoted release`]:[`abort`,`To undo a deployed version, revert its commit`],y=`# Keep the login and the inputs the same as in release-${r}.yml.
name: control ${r}
on:
  pull_request:
    branches: [${JSON.stringify(n.branch)}]
  workflow_dispatch:
    inputs:
      command:
        description: abort stops the open rollout. ${v}
        type: choice
        default: abort
        options: [${_}]
${f?`      skip-analysis:
        description: Fast rollback. Shift all traffic as soon as the earlier version is ready
        type: boolean
        default: false
`:``}
${w(t,n)}
# There is no concurrency group, because an abort must not wait for the release that it stops.
jobs:
  command:
    if: github.event_name == 'workflow_dispatch'
${m}
  plan:
    # Pull requests from forks and from Dependabot get no login, so they skip this job.
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.login != 'dependabot[bot]'
${g}      # No plan can be made during a rollout, which is no fault of the pull request.
      - name: fail if the plan was rejected
        if: steps.plan.outcome == 'failure' && steps.plan.outputs.reason-code != 'lock-held'
        run: exit 1
`;return{path:`.github/workflows/control-${r}.yml`,text:y}},D=e=>(e.config??`.github/canary.yml`).replace(/(\.ya?ml)?$/,`-rbac.yml`),O=e=>D(e).replace(/rbac\.yml$/,`values.yml`),k=async({run:t},{files:n,namespace:r})=>{let i=await n.loadSource(r);if(i.ok){let{migrations:t,chart:n}=i.value;return e.c({...i.value,migrations:[...t,...n?.hooks??[]]})}let a=i.problem[0]?.message,o=n.getHelmClient(r);if(o?.ok){let r=await o.value.readHistory(),i=r.ok?r.value.findLast(({wasLive:e})=>e):void 0,s=i&&await n.readRevision(o.value,i.number);if(s?.ok)return t.log.warning(`${a}. The Role covers the installed release instead, without its hooks`),e.c({digest:``,objects:s.value.objects,migrations:[]})}return t.log.warning(`${a}. The kinds in the Role are therefore a guess. \`rbac\` prints it again`),i},A=async({run:e},n,{objects:i})=>{let a={...n,wholeRelease:n.files,stable:null,deployments:[],services:[]},o=await r.U(a,i);if(!o.ok)return[];let s=[],c=[];for(let{kind:e,name:r,namespace:a}of i.flatMap(e=>o.value(e)??[]))e===t.Ln.kind&&r===n.namespace?s.push({group:``,resource:t.Ln.plural,resourceName:r,verbs:[`get`],why:`compare the Namespace`}):a===``&&c.push(`${e}/${r}`);return c.length>0&&e.log.warning(`A Role cannot cover ${t.I(c)}. Give the workflow a ClusterRole for them`),s},j=async(e,...t)=>{let[n]=t;if(n===void 0)throw Error(`a release has at least one Deployment`);let i=t.length===1?n:((e,t)=>({...e,spec:{...e.spec,groupDeployments:t.map(({spec:e})=>e.deployment)},findMemberSettings:e=>{let n=t.find(({spec:t})=>t.deployment===e);return n===void 0?null:{...n,adapters:n}}}))(n,t);if(i.spec.wholeRelease===void 0)return r.k(i);let a=await k(e,n),o=a.ok?await A(e,n,a.value):[],s=await r.k({...i,files:{...n.files,loadSource:async()=>a}});return{...s,permissions:[...s.permissions,...o]}};Object.defineProperty(exports,"a",{enumerable:!0,get:function(){return D}}),Object.defineProperty(exports,"c",{enumerable:!0,get:function(){return s}}),Object.defineProperty(exports,"i",{enumerable:!0,get:function(){return T}}),Object.defineProperty(exports,"l",{enumerable:!0,get:function(){return g}}),Object.defineProperty(exports,"n",{enumerable:!0,get:function(){return E}}),Object.defineProperty(exports,"o",{enumerable:!0,get:function(){return O}}),Object.defineProperty(exports,"r",{enumerable:!0,get:function(){return m}}),Object.defineProperty(exports,"s",{enumerable:!0,get:function(){return u}}),Object.defineProperty(exports,"t",{enumerable:!0,get:function(){return j}}),Object.defineProperty(exports,"u",{enumerable:!0,get:function(){return _}});