module synod/node

go 1.27
