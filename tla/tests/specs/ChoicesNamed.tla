---- MODULE ChoicesNamed ----
Red == "red"
Colours == {"blue", Red}
====
