"""A word in every kind of charset that the portable program converts by its own code (contrib/portable/iconv.c)."""

import base64

from case import message

WORDS = {"koi8-r": "пример", "windows-1252": "cœur", "iso-8859-16": "științe", "pt154": "қазақ", "shift_jis": "日本語",
         "euc-jp": "東京都", "iso-2022-jp": "大阪府", "iso-2022-kr": "한국어", "euc-kr": "서울시", "gb18030": "汉字𠀀",
         "big5": "臺灣省", "utf-7": "grüße𠀁", "utf-16": "ελληνικά𠀂", "utf-16be": "עברית", "utf-32": "հայերեն"}


def charset_message(charset):
    """Returns a message whose body has the charset's word."""
    head = f"Content-Type: text/plain; charset={charset}\r\nContent-Transfer-Encoding: base64\r\n"
    return head.encode() + message(charset, base64.b64encode(f"a {WORDS[charset]} z".encode(charset)).decode() + "\r\n")
