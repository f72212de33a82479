/* lib/xml/expat_names.h - expat, with the names of version 2.9, which deprecates the earlier ones. */
#ifndef LIB_XML_EXPAT_NAMES_H
#define LIB_XML_EXPAT_NAMES_H

#include <expat.h>

#if XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION < 9
#define XML_GetCurrentByteIndex64  XML_GetCurrentByteIndex
#define XML_GetCurrentLineNumber64 XML_GetCurrentLineNumber
#endif

#endif
