/* web/build copies the files of pdf.js; the import is the relative URL of the copy. */
declare module '*.min.mjs' {
  const url: string;
  export default url;
}
