import{f as u,h as g,i as m}from"./chunk.C6GH3RGH.js";import{f,m as h}from"./chunk.HFJECMED.js";import{v as p}from"./chunk.4KLMDKWC.js";var b=15e3,y=3e3,C=["Email","Mailbox","Thread","Preferences"],v=p(0),w=()=>v.set(v.get()+1);async function S({body:i},n){let r=i?.pipeThrough(new TextDecoderStream).getReader(),l="";for(;r;){let{value:d,done:s}=await r.read();if(s)return;let o=(l+d).replace(/\r\n?/g,`
`).split(`

`);l=o.pop()??"";for(let a of o){let t=a.split(`
`).filter(e=>e.startsWith("data:")).map(e=>e.slice(5)).join(`
`);t&&n(JSON.parse(t))}}}function R(i){let n=new AbortController;function r({changed:s={}}){for(let[o,{Collections:a,...t}]of Object.entries(s))a&&w(),Object.keys(t).length>0&&i(o,Object.keys(t))}async function l(){let{eventSourceUrl:s,accounts:o}=await m(),a=u(s,{types:"*,Collections",closeafter:"no",ping:"30"}),t={headers:{Accept:"text/event-stream"},signal:n.signal,cache:"no-store"},e=await g(a,t).catch(c=>{if(!(c instanceof h&&c.status===404))throw c});for(let c of Object.keys(o))i(c,C);return w(),e&&await S(e,r),e!==void 0}async function d(){for(;!n.signal.aborted;)await f(await l().catch(()=>!0)?y:b)}return d(),()=>n.abort()}export{v as a,R as b};
