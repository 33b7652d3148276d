"use strict";const e=require("./index.js"),t=require("./wording.js"),n=require("./print.js"),r=require("./configure.js"),i=require("./files.js");var a=t.K();const o=[`command`,`kubeconfig`,`context`,`config`,`github-token`],s=e=>!o.includes(e),c=[`deployment`,`service`,`route`,`weights`,`interval`,`prometheus`,`scrape`,`metrics`],l=t=>{let n=e=>c.includes(e)?c.indexOf(e):c.length;return e.p.filter(({name:e})=>e in t&&s(e)).sort((e,t)=>n(e.name)-n(t.name))},u=({name:e,inConfigFile:t},n)=>{let i=n[e]??``,a=/\$\{\{\s*secrets\./.test(i)||e===`prometheus`&&r.p(i);return t&&e!==`image`&&!a},d=e=>{let t=l(e).filter(t=>u(t,e)).map(({name:t,type:n})=>{let r=e[t]??``;return[t,n===`yaml`||n===`boolean`||/^[1-9]\d*$/.test(r)?(0,a.parse)(r):r]});return Object.fromEntries(t)},f=(e,t,n)=>{let r=e.getIn(t);for(let{key:e}of(0,a.isMap)(r)?r.items:[])(0,a.isScalar)(e)&&(e.commentBefore=n[String(e.value)]?.replace(/^/gm,` `)??null)},p=(e,t={},n=/* @__PURE__ */ new Map)=>{let r=Object.fromEntries([...n].map(([e,t])=>[e,d(t.values)])),o={...d(e),...n.size>0&&{services:r}},s=(0,a.parseDocument)(i.l(o));f(s,[],t);for(let[e,t]of n)f(s,[`services`,e],t.comments);return{path:e.config??`.github/canary.yml`,text:s.toString({lineWidth:0})}},m=e=>e.toUpperCase().replaceAll(`-`,`_`),h=e=>l(e).filter(({secret:e})=>e).map(({name:e})=>m(e)),g=e=>l(e).filter(t=>!u(t,e)&&!t.secret&&t.name!==`namespace`).map(({name:e})=>e),_=e=>e.replace(/^(?=.)/gm,` `.repeat(10)),v=e=>{let t=e.filter(({input:e})=>e===`helm`).map(({name:e})=>[e,i.s(`secrets.${e}`)]);return t.length===0?``:`        env:\n${_(i.l(Object.fromEntries(t)))}`},y=(e,t)=>{let n=[];return(t||Object.keys(e).some(e=>e.endsWith(`-login`)))&&n.push(`  id-token: write # cloud authentication
`),/\bworkflow\s*:/.test(e.checks??``)&&n.push("  actions: write # workflows in `checks`\n"),e[`deployment-record`]===`true`&&n.push(`  artifact-metadata: write # deployment records
`),n},b=(e,{name:t,actionRef:n,branch:r,secretReferences:o,loginSteps:s=[],imageSteps:c=[],extraInputs:d,comment:f})=>{let{config:p}=e,h=t??e.deployment?.split(`,`)[0],g=s.length>0,b=l(e).filter(t=>!u(t,e)).map(({name:t,secret:n})=>[t,n?i.s(`secrets.${m(t)}`):e[t]]),x={...Object.fromEntries(b),...p!==void 0&&p!==`.github/canary.yml`&&{config:p},...d,...!g&&{kubeconfig:i.s(`secrets.KUBECONFIG`)}},S=[...c,...s].map(e=>(0,a.stringify)([e],{lineWidth:0}));f!==void 0&&S.push(`${f.replace(/^/gm,`# `)}\n`);let C=`name: release ${h}
on:
  push:
    branches: [${JSON.stringify(r)}]
  workflow_dispatch:

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${y(e,g).join(``)}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${h}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
    runs-on: ubuntu-latest
    steps:
      - uses: ${i.t}
        with:
          persist-credentials: false
${S.join(``).replace(/^(?=.)/gm,` `.repeat(6))}      - uses: ${n}
${v(o)}        with:
${_(i.l(x))}`;return{path:`.github/workflows/release-${h}.yml`,text:C}},x=e=>(e.config??`.github/canary.yml`).replace(/(\.ya?ml)?$/,`-rbac.yml`),S=e=>x(e).replace(/rbac\.yml$/,`values.yml`),C=async({run:t},{files:n,namespace:r})=>{let i=await n.loadSource(r);if(i.ok){let{migrations:t,chart:n}=i.value;return e.u({...i.value,migrations:[...t,...n?.hooks??[]]})}let a=i.problem[0]?.message,o=n.getHelmClient(r);if(o?.ok){let r=await o.value.readHistory(),i=r.ok?r.value.findLast(({wasLive:e})=>e):void 0,s=i&&await n.readRevision(o.value,i.number);if(s?.ok)return t.log.warning(`${a}. The Role covers the installed release instead, without its hooks`),e.u({digest:``,objects:s.value.objects,migrations:[]})}return t.log.warning(`${a}. The kinds in the Role are therefore a guess. \`rbac\` prints it again`),i},w=async({run:e},r,{objects:i})=>{let a={...r,wholeRelease:r.files,stable:null,deployments:[],services:[]},o=await n.k(a,i);if(!o.ok)return[];let s=[],c=[];for(let{kind:e,name:n,namespace:a}of i.flatMap(e=>o.value(e)??[]))e===t.wt.kind&&n===r.namespace?s.push({group:``,resource:t.wt.plural,resourceName:n,verbs:[`get`],why:`compare the Namespace`}):a===``&&c.push(`${e}/${n}`);return c.length>0&&e.log.warning(`A Role cannot cover ${t.O(c)}. Give the workflow a ClusterRole for them`),s},T=async(e,...t)=>{let[r]=t,i=t,a=[];if(r?.spec.wholeRelease!==void 0){let n=await C(e,r);n.ok&&(a=await w(e,r,n.value)),i=t.map(e=>({...e,files:{...r.files,loadSource:async()=>n}}))}let o=await n.ft(i,n.S);return{permissions:[...o.flatMap(({permissions:e})=>e),...a],watchdogRbacYaml:o.flatMap(({watchdogRbacYaml:e})=>e??[]).join(`---
`)||null}};Object.defineProperty(exports,"a",{enumerable:!0,get:function(){return S}}),Object.defineProperty(exports,"c",{enumerable:!0,get:function(){return g}}),Object.defineProperty(exports,"i",{enumerable:!0,get:function(){return x}}),Object.defineProperty(exports,"n",{enumerable:!0,get:function(){return p}}),Object.defineProperty(exports,"o",{enumerable:!0,get:function(){return s}}),Object.defineProperty(exports,"r",{enumerable:!0,get:function(){return b}}),Object.defineProperty(exports,"s",{enumerable:!0,get:function(){return h}}),Object.defineProperty(exports,"t",{enumerable:!0,get:function(){return T}});